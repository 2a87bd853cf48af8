package kinds

import (
	"errors"
	"fmt"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// PodSet is the pods that the operator of a workload creates for a role, in each of its gangs.
type PodSet struct {
	*Part
	Template corev1.PodTemplateSpec
}

// PodSets returns the layout of a workload that has not been created yet, and its pods.
func (t Table) PodSets(u *unstructured.Unstructured) (*Layout, []PodSet, error) {
	l, kind := t.Read(u), u.GroupVersionKind().GroupKind()
	switch {
	case l != nil && l.Invalid != "":
		return nil, nil, errors.New(l.Invalid)
	case l == nil || kind == PodGroup:
		return l, nil, nil
	}
	object := ray.WithBoundQuantities(u.Object)
	var sets []PodSet
	for k, role := range rolesOf(t[kind], field{object: object, value: object}) {
		set, template := PodSet{Part: &l.Parts[k]}, role.at(role.Template...)
		values, _ := template.value.(map[string]any)
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(values, &set.Template); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", template.path, err)
		}
		if kind == sparkApplication {
			if err := addSparkFields(&set.Template, role.field); err != nil {
				return nil, nil, err
			}
		}
		if len(set.Template.Spec.Containers) == 0 {
			return nil, nil, fmt.Errorf("%s: a pod template with containers is required", role.path)
		}
		if len(l.partLabels) > 0 {
			metav1.SetMetaDataLabel(&set.Template.ObjectMeta, l.partLabels[0], set.Name)
		}
		sets = append(sets, set)
	}
	return l, sets, nil
}

// Pod returns one pod of the set. They are numbered from 0, and from 1 if a leader owns them.
func (s *PodSet) Pod(number int) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: *s.Template.ObjectMeta.DeepCopy(), Spec: *s.Template.Spec.DeepCopy()}
	if s.indexLabel != "" {
		metav1.SetMetaDataLabel(&p.ObjectMeta, s.indexLabel, strconv.Itoa(number/max(1, s.podsPerReplica)))
	}
	return p
}
