// Package store keeps the objects of a simulated API server, whatever their kind.
//
// Stored objects are shared with the watcher and with snapshots, so they must not be modified. To change an object, put
// a copy.
package store

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// Object is a pointer to a Kubernetes object, either typed or unstructured.
type Object interface {
	runtime.Object
	metav1.Object
}

// Store is a set of objects with one watcher. It is not safe for concurrent use.
type Store struct {
	tables  map[reflect.Type]*table
	order   []reflect.Type // order has the keys of tables, as Objects lists them.
	byUID   map[types.UID]Object
	version uint64
	watcher func(before, after Object)
}

// New returns an empty Store.
func New() *Store {
	return &Store{tables: map[reflect.Type]*table{}, byUID: map[types.UID]Object{}, watcher: func(_, _ Object) {}}
}

// Watch replaces the watcher. As with an informer, the new watcher is first called for every existing object, and then
// for every change. before is nil for a new object, and after is nil for a deleted one.
func (s *Store) Watch(watcher func(before, after Object)) {
	s.watcher = watcher
	for _, o := range s.Objects() {
		watcher(nil, o)
	}
}

// Put creates or replaces an object, and sets the metadata that the API server manages. UIDs are numbered and not
// random, so that a simulation can be repeated.
func (s *Store) Put(o Object, now time.Time) {
	old := s.Find(o)
	if old != nil {
		o.SetUID(old.GetUID())
		o.SetCreationTimestamp(old.GetCreationTimestamp())
	}
	version := s.NextVersion()
	if o.GetUID() == "" {
		o.SetUID(types.UID(fmt.Sprintf("%s-%s-%d", strings.ToLower(Kind(o)), o.GetName(), version)))
	}
	if o.GetCreationTimestamp().Time.IsZero() {
		o.SetCreationTimestamp(metav1.NewTime(now))
	}
	o.SetResourceVersion(strconv.FormatUint(version, 10))
	s.replace(old, o)
}

// Load creates or replaces an object without modifying it. Later writes get a higher resource version than the loaded object.
func (s *Store) Load(o Object) {
	if version, err := strconv.ParseUint(o.GetResourceVersion(), 10, 64); err == nil {
		s.version = max(s.version, version)
	}
	s.replace(s.Find(o), o)
}

// Delete removes the stored object that has the kind and name of o, if there is one.
func (s *Store) Delete(o Object) {
	if old := s.Find(o); old != nil {
		s.tables[reflect.TypeOf(old)].remove(old)
		delete(s.byUID, old.GetUID())
		s.watcher(old, nil)
	}
}

func (s *Store) replace(old, o Object) {
	t := s.tables[reflect.TypeOf(o)]
	if t == nil {
		t = newTable()
		s.tables[reflect.TypeOf(o)], s.order = t, append(s.order, reflect.TypeOf(o))
		slices.SortFunc(s.order, compareTypes)
	}
	if old != nil {
		delete(s.byUID, old.GetUID())
	}
	t.put(o)
	if o.GetUID() != "" {
		s.byUID[o.GetUID()] = o
	}
	s.watcher(old, o)
}

// Find returns the stored object that has the kind and name of o, or nil.
func (s *Store) Find(o Object) Object { return s.table(reflect.TypeOf(o)).byName[keyOf(o)] }

// Objects returns all objects, sorted by type and name. Pods come last, after everything that they refer to.
func (s *Store) Objects() []Object {
	all := make([]Object, 0, len(s.byUID))
	for _, t := range s.order {
		all = append(all, s.table(t).list()...)
	}
	return all
}

func compareTypes(a, b reflect.Type) int {
	switch reflect.TypeFor[*corev1.Pod]() {
	case a:
		return 1
	case b:
		return -1
	}
	return cmp.Or(cmp.Compare(a.Elem().Name(), b.Elem().Name()), cmp.Compare(a.Elem().PkgPath(), b.Elem().PkgPath()))
}

// Version returns the highest resource version so far. Controllers use it where real ones generate a random suffix.
func (s *Store) Version() uint64 { return s.version }

// NextVersion returns a resource version that has not been used before.
func (s *Store) NextVersion() uint64 {
	s.version++
	return s.version
}

// Kind returns the kind of an object. Unlike TypeMeta, it also works for typed objects that were never encoded.
func Kind(o Object) string {
	if u, is := o.(*unstructured.Unstructured); is {
		return u.GetKind()
	}
	return reflect.TypeOf(o).Elem().Name()
}
