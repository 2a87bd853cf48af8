package owners_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// object returns an object whose UID is its name.
func object(name, controller string) *metav1.ObjectMeta {
	o := &metav1.ObjectMeta{Name: name, UID: types.UID(name)}
	o.OwnerReferences = []metav1.OwnerReference{{Name: "not-a-controller", UID: "not-a-controller"}}
	if controller != "" {
		o.OwnerReferences = append(o.OwnerReferences,
			metav1.OwnerReference{Name: controller, UID: types.UID(controller), Controller: new(true)})
	}
	return o
}

func TestWalk(t *testing.T) {
	errUnavailable := errors.New("unavailable")
	objects := map[string]*metav1.ObjectMeta{
		"not-a-controller": object("not-a-controller", ""),
		"deployment":       object("deployment", ""),
		"replicaset":       object("replicaset", "deployment"),
		"orphan":           object("orphan", "deleted"),
		"recreated":        {Name: "recreated", UID: "another"},
		"cycle":            object("cycle", "cycle"),
		"job":              object("job", "unavailable"),
	}
	lookup := func(ref *metav1.OwnerReference) (*metav1.ObjectMeta, error) {
		if ref.Name == "unavailable" {
			return nil, errUnavailable
		}
		return objects[ref.Name], nil
	}
	for name, test := range map[string]struct {
		controller string
		want       []string
		err        error
	}{
		"no controller":                    {},
		"up to the top owner":              {controller: "replicaset", want: []string{"replicaset", "deployment"}},
		"an owner is missing":              {controller: "orphan", want: []string{"orphan"}},
		"another object has the same name": {controller: "recreated"},
		"a cycle":                          {controller: "cycle", want: slices.Repeat([]string{"cycle"}, owners.MaxDepth)},
		"a lookup fails":                   {controller: "job", err: errUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			chain, err := owners.Walk(object("pod", test.controller), lookup)
			var got []string
			for _, o := range chain {
				got = append(got, o.Name)
			}
			if !slices.Equal(got, test.want) || !errors.Is(err, test.err) {
				t.Errorf("got %v and error %v, want %v and error %v", got, err, test.want, test.err)
			}
		})
	}
}

func TestByPrecedence(t *testing.T) {
	chain := []string{"job", "jobset", "trainjob", "workflow"}
	isWrapper := func(kind string) bool { return kind == "trainjob" || kind == "workflow" }
	got := owners.ByPrecedence(chain, isWrapper, strings.ToUpper, "POD")
	if want := []string{"JOBSET", "JOB", "POD", "TRAINJOB", "WORKFLOW"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
