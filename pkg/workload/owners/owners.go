// Package owners follows the owner references of an object up to its top owner.
//
// The manager finds owners in its cache, while the webhook and the commands ask the API server. They differ only in
// their Lookup, so they agree on where a chain of owners ends and on whose labels take precedence.
package owners

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// MaxDepth limits the number of owners above an object, because users can write owner references that form a cycle.
const MaxDepth = 16

// Object is the part of metav1.Object that is needed to follow owner references.
type Object interface {
	GetUID() types.UID
	GetOwnerReferences() []metav1.OwnerReference
}

// Owner is a pointer to an Object.
type Owner interface {
	comparable
	Object
}

// Lookup returns the object that an owner reference names. It returns nil to end the chain: if the object does not
// exist, may not be read, or is of a kind that the caller does not follow.
type Lookup[T Owner] func(ref *metav1.OwnerReference) (T, error)

// Controller returns the controller of an object, or nil if it has none. An object that has the name in the reference
// but another UID is not the controller: it has replaced the controller, or a user has made up the reference.
func Controller[T Owner](o Object, lookup Lookup[T]) (T, error) {
	var none T
	refs := o.GetOwnerReferences()
	k := slices.IndexFunc(refs, func(ref metav1.OwnerReference) bool { return ref.Controller != nil && *ref.Controller })
	if k < 0 {
		return none, nil
	}
	owner, err := lookup(&refs[k])
	if err != nil || owner == none || owner.GetUID() != refs[k].UID {
		return none, err
	}
	return owner, nil
}

// Walk returns the owners of an object, from its controller up to the top owner.
func Walk[T Owner](o Object, lookup Lookup[T]) ([]T, error) {
	var chain []T
	var none T
	for len(chain) < MaxDepth {
		owner, err := Controller(o, lookup)
		if err != nil {
			return nil, err
		}
		if owner == none {
			break
		}
		chain, o = append(chain, owner), owner
	}
	return chain, nil
}

// ByPrecedence orders the values that apply to an object, such as labels, with the highest precedence first. chain is
// the result of Walk, value reads the value of an owner, and own is the value of the object itself.
//
// As in KAI Scheduler, a higher owner overrides everything below it. Wrappers are the exception. A wrapper such as a
// CronJob only starts other workloads, so its values are defaults, and the nearest wrapper comes first.
func ByPrecedence[T, V any](chain []T, isWrapper func(T) bool, value func(T) V, own V) []V {
	values := make([]V, 0, len(chain)+1)
	for _, owner := range slices.Backward(chain) {
		if !isWrapper(owner) {
			values = append(values, value(owner))
		}
	}
	values = append(values, own)
	for _, owner := range chain {
		if isWrapper(owner) {
			values = append(values, value(owner))
		}
	}
	return values
}
