package kinds

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// maxParts limits the number of roles or subgroups in a gang, because a decision goes through all pods of the gang for each of them.
const maxParts = 1000

// roleAnnotations are the annotations that are read at a role's annotations path.
var roleAnnotations = []string{
	v1alpha1.BatchMinMemberAnnotation, v1alpha1.TopologyAnnotation, v1alpha1.TopologyRequiredAnnotation,
	v1alpha1.TopologyPreferredAnnotation, v1alpha1.SegmentSizeAnnotation, v1alpha1.SegmentRequiredAnnotation,
	v1alpha1.SegmentPreferredAnnotation,
}

// Read returns the gang that an object describes, or nil if objects of its kind do not describe gangs.
func (t Table) Read(u *unstructured.Unstructured) *Layout {
	kind := u.GroupVersionKind().GroupKind()
	if !t.IsGang(kind) {
		return nil
	}
	r := &reader{top: field{object: u.Object, value: u.Object}}
	var l *Layout
	if kind == PodGroup {
		l = r.podGroup()
	} else {
		l = r.workload(t[kind])
		t.addTemplates(l, u)
	}
	if r.err != nil {
		return &Layout{Invalid: r.err.Error(), Labels: l.Labels}
	}
	return l
}

// reader reads the fields of an object, and keeps the first error.
type reader struct {
	top field
	err error
}

func (r *reader) fail(format string, args ...any) { r.err = cmp.Or(r.err, fmt.Errorf(format, args...)) }

func (r *reader) count(f field, unset int) int {
	n, err := f.count(unset)
	r.err = cmp.Or(r.err, err)
	return n
}

// role pairs a role of a kind with the field that describes this role in one object.
type role struct {
	*v1alpha1.WorkloadRole
	field
}

func (r role) name() string { return strings.ToLower(cmp.Or(r.Name, r.key)) }

func rolesOf(kind *v1alpha1.WorkloadKind, top field) (roles []role) {
	for k := range kind.Roles {
		for _, f := range top.all(kind.Roles[k].Path) {
			roles = append(roles, role{&kind.Roles[k], f})
		}
	}
	return roles
}

func (r *reader) workload(kind *v1alpha1.WorkloadKind) *Layout {
	roles := rolesOf(kind, r.top)
	l := &Layout{partLabels: kind.RoleLabels, HasLeaders: kind.Roles[0].Leader, Gangs: 1, Restarts: restarts(kind.Kind, r.top)}
	if len(roles) == 0 || l.HasLeaders && len(roles) < len(kind.Roles) {
		r.err = errors.New(strings.Trim(kind.Roles[len(kind.Roles)-1].Path, ".*") + ": required")
		return l
	}
	if len(roles) > maxParts {
		r.fail("spec: a gang may have at most %d roles; got %d", maxParts, len(roles))
		return l
	}
	pods := 0
	for k, role := range roles {
		p := r.part(role, k == 0)
		if p.Name == "" || l.Part(p.Name) != nil {
			r.fail("%s: each role needs a name of its own", role.path)
		}
		l.Parts = append(l.Parts, p)
		pods += p.Pods
		if pods > ray.MaxPods {
			r.fail("%s: a workload may have at most %d pods; got %d", role.path, ray.MaxPods, pods)
			return l
		}
	}
	if l.HasLeaders {
		l.divideByLeaders(roles[0])
	}
	l.MinParts = max(1, r.count(r.top.at(kind.MinRoles), len(l.Parts)))
	l.lowerMinimum(r.count(r.top.at(kind.MinMember...), pods))
	return l
}

func (r *reader) part(role role, isFirst bool) Part {
	annotations := role.at(role.Annotations)
	text := func(key string) string { return annotations.child(key).text() }
	topology := text(v1alpha1.TopologyAnnotation)
	replicas := r.count(role.at(role.Replicas), 1)
	p := Part{Name: role.name(), Pods: replicas, Min: replicas, indexLabel: role.IndexLabel}
	p.levels = levels{topology, text(v1alpha1.TopologyRequiredAnnotation), text(v1alpha1.TopologyPreferredAnnotation)}
	if role.PodsPerReplica != "" {
		each := r.count(role.at(role.PodsPerReplica), 1)
		each = min(each, r.count(role.at(role.MaxPodsPerReplica), each))
		p.podsPerReplica = each
		p.minPerReplica = min(each, r.count(annotations.child(v1alpha1.BatchMinMemberAnnotation), each))
		p.Pods, p.Min = replicas*each, replicas*p.minPerReplica
	}
	if role.IndexLabel != "" {
		p.segments = segments{
			levels: levels{
				topology, text(v1alpha1.SegmentRequiredAnnotation), text(v1alpha1.SegmentPreferredAnnotation),
			},
			size: r.count(role.at(role.SegmentSize), r.count(annotations.child(v1alpha1.SegmentSizeAnnotation), 0)),
		}
	}
	p.readStage(role, isFirst)
	if p.Elastic = role.Elastic; p.Elastic && p.Stage == AfterReady {
		p.Min = min(p.Min, 1) // Otherwise, Spark drivers could take all capacity, and none would get an executor.
	} else if p.Elastic {
		p.Min = 0
	}
	return p
}

// lowerMinimum divides the minimum of the gang among its roles. Small roles are served first, because they are usually a master or a
// launcher.
func (l *Layout) lowerMinimum(left int) {
	var parts []*Part
	for k := range l.Parts {
		parts = append(parts, &l.Parts[k])
	}
	slices.SortStableFunc(parts, func(a, b *Part) int {
		return cmp.Or(cmp.Compare(a.Pods, b.Pods), cmp.Compare(a.Name, b.Name))
	})
	for _, p := range parts {
		p.Min = min(p.Min, left)
		left -= p.Min
	}
}
