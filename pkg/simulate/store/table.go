package store

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// table holds the objects of one Go type.
type table struct {
	byName       index
	byController map[types.UID]index
	terminating  index
	// inOrder is nil until the table is first listed, and is kept sorted from then on. A simulation lists far more often than it writes.
	inOrder []Object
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

func (a key) compare(b key) int {
	return cmp.Or(strings.Compare(a.namespace, b.namespace), strings.Compare(a.name, b.name), strings.Compare(a.groupKind, b.groupKind))
}

func newTable() *table {
	return &table{byName: index{}, byController: map[types.UID]index{}, terminating: index{}}
}

// noObjects is read in place of a table that does not exist yet.
var noObjects = &table{}

func (s *Store) table(t reflect.Type) *table { return cmp.Or(s.tables[t], noObjects) }

// list returns the objects by namespace and name. The slice is valid until the next change.
func (t *table) list() []Object {
	if t.inOrder == nil && len(t.byName) > 0 {
		t.inOrder = sorted[Object](t.byName)
	}
	return t.inOrder
}

func (t *table) position(k key) int {
	at, _ := slices.BinarySearchFunc(t.inOrder, k, func(o Object, k key) int { return keyOf(o).compare(k) })
	return at
}

// put adds an object, or replaces the one with its name.
func (t *table) put(o Object) {
	k := keyOf(o)
	if old := t.byName[k]; old != nil {
		if t.unindex(old); t.inOrder != nil {
			t.inOrder[t.position(k)] = o
		}
	} else if t.inOrder != nil {
		t.inOrder = slices.Insert(t.inOrder, t.position(k), o)
	}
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
	if t.unindex(o); t.inOrder != nil {
		at := t.position(keyOf(o))
		t.inOrder = slices.Delete(t.inOrder, at, at+1)
	}
}

func (t *table) unindex(o Object) {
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

// sorted returns the objects by namespace and name.
func sorted[T Object](objects index) []T {
	if len(objects) == 0 {
		return []T{}
	}
	keys := slices.AppendSeq(make([]key, 0, len(objects)), maps.Keys(objects))
	slices.SortFunc(keys, key.compare)
	list := make([]T, len(keys))
	for i, k := range keys {
		list[i], _ = objects[k].(T)
	}
	return list
}
