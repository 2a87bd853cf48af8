package store

import (
	"cmp"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// table holds the objects of one Go type.
type table struct {
	byName       index
	byController map[types.UID]index
	terminating  index
}

type index map[key]Object

// key identifies an object within its table.
type key struct {
	namespace, name string
	// groupKind is only set for unstructured objects, because all their kinds share one table.
	groupKind string
}

func keyOf(o Object) key {
	k := key{namespace: o.GetNamespace(), name: o.GetName()}
	if u, is := o.(*unstructured.Unstructured); is {
		k.groupKind = u.GroupVersionKind().GroupKind().String()
	}
	return k
}

func newTable() *table {
	return &table{byName: index{}, byController: map[types.UID]index{}, terminating: index{}}
}

// noObjects is read in place of a table that does not exist yet.
var noObjects = &table{}

func (s *Store) table(t reflect.Type) *table { return cmp.Or(s.tables[t], noObjects) }

func (t *table) add(o Object) {
	k := keyOf(o)
	t.byName[k] = o
	if o.GetDeletionTimestamp() != nil {
		t.terminating[k] = o
	}
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil {
		if t.byController[owner.UID] == nil {
			t.byController[owner.UID] = index{}
		}
		t.byController[owner.UID][k] = o
	}
}

func (t *table) remove(o Object) {
	k := keyOf(o)
	delete(t.byName, k)
	delete(t.terminating, k)
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil {
		delete(t.byController[owner.UID], k)
		if len(t.byController[owner.UID]) == 0 {
			delete(t.byController, owner.UID)
		}
	}
}

// sorted returns the objects for which keep is true, sorted by namespace and name. If keep is nil, it returns all objects.
func sorted[T Object](objects index, keep func(T) bool) []T {
	var keys []key
	for k, o := range objects {
		if typed, _ := o.(T); keep == nil || keep(typed) {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b key) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name), cmp.Compare(a.groupKind, b.groupKind))
	})
	list := make([]T, len(keys))
	for i, k := range keys {
		list[i], _ = objects[k].(T)
	}
	return list
}
