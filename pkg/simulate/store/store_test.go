package store

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

var start = time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)

func pod(name string, owner types.UID) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ml", Name: name, OwnerReferences: []metav1.OwnerReference{{UID: owner, Controller: new(true)}},
	}}
}

func TestUpdateKeepsIdentityAndMovesIndexes(t *testing.T) {
	s, first, second := New(), pod("p", "a"), pod("p", "b")
	first.DeletionTimestamp = &metav1.Time{Time: start}
	s.Put(first, start)
	s.Put(second, start.Add(time.Hour))
	if second.UID != first.UID || !second.CreationTimestamp.Time.Equal(start) || second.ResourceVersion == first.ResourceVersion {
		t.Errorf("the metadata was %+v, and is %+v", first.ObjectMeta, second.ObjectMeta)
	}
	if CountOwned[*corev1.Pod](s, "a") != 0 || !slices.Equal(Owned[*corev1.Pod](s, "b"), []*corev1.Pod{second}) {
		t.Error("the pod is not listed under its new owner alone")
	}
	if left := slices.Collect(Terminating[*corev1.Pod](s)); len(left) > 0 {
		t.Errorf("%d pods are still terminating", len(left))
	}
	s.Delete(first)
	if Get[*corev1.Pod](s, "ml", "p") != nil || ByUID[*corev1.Pod](s, first.UID) != nil || CountOwned[*corev1.Pod](s, "b") != 0 {
		t.Error("the deleted pod can still be found")
	}
}

func TestWatchListsThenFollows(t *testing.T) {
	s, p := New(), pod("p", "a")
	p.ResourceVersion = "41"
	s.Load(p)
	for _, kind := range []string{"TFJob", "JobSet"} {
		u := &unstructured.Unstructured{}
		u.SetKind(kind)
		u.SetName("same")
		s.Put(u, start)
	}
	describe := func(o Object) string {
		if o == nil {
			return "none"
		}
		return Kind(o) + "@" + o.GetResourceVersion()
	}
	var got []string
	s.Watch(func(before, after Object) { got = append(got, fmt.Sprint(describe(before), " ", describe(after))) })
	s.Put(p.DeepCopy(), start)
	s.Delete(p)
	s.Delete(p)
	want := []string{"none JobSet@43", "none TFJob@42", "none Pod@41", "Pod@41 Pod@44", "Pod@44 none"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
