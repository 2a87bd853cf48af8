package store

import (
	"iter"
	"reflect"

	"k8s.io/apimachinery/pkg/types"
)

// Get returns a typed object by name, or nil. The namespace of a cluster-scoped object is empty.
func Get[T Object](s *Store, namespace, name string) T {
	o, _ := tableFor[T](s).byName[key{namespace: namespace, name: name}].(T)
	return o
}

// ByUID returns the object with a UID, or nil if there is none or it is not a T.
func ByUID[T Object](s *Store, uid types.UID) T {
	o, _ := s.byUID[uid].(T)
	return o
}

// List returns the objects of a type, sorted by namespace and name.
func List[T Object](s *Store) []T { return Select[T](s, nil) }

// Select returns the objects of a type for which keep is true, sorted by namespace and name.
func Select[T Object](s *Store, keep func(T) bool) []T {
	all, kept := tableFor[T](s).list(), []T{}
	if keep == nil {
		kept = make([]T, 0, len(all))
	}
	for _, o := range all {
		if typed, _ := o.(T); keep == nil || keep(typed) {
			kept = append(kept, typed)
		}
	}
	return kept
}

// Count returns the number of objects of a type.
func Count[T Object](s *Store) int { return len(tableFor[T](s).byName) }

// Owned returns the objects of a type that an owner controls, sorted by namespace and name. The owner need not exist.
func Owned[T Object](s *Store, owner types.UID) []T {
	return sorted[T](tableFor[T](s).byController[owner])
}

// CountOwned returns the number of objects that Owned would return.
func CountOwned[T Object](s *Store, owner types.UID) int {
	return len(tableFor[T](s).byController[owner])
}

// Terminating yields the objects of a type that have a deletion timestamp, in no particular order.
func Terminating[T Object](s *Store) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, o := range tableFor[T](s).terminating {
			if typed, _ := o.(T); !yield(typed) {
				return
			}
		}
	}
}

func tableFor[T Object](s *Store) *table { return s.table(reflect.TypeFor[T]()) }
