package replay

import (
	"context"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// restriction is a kind of setting that only capmgr obeys. The function removes it from a replay, and says where it was set.
type restriction func(*Replay) (places []string)

var restrictions = []restriction{
	clusterLimit("maxNodes", func(l *v1alpha1.ClusterLimits) { l.MaxNodes = nil }),
	clusterLimit("maxHourlyCost", func(l *v1alpha1.ClusterLimits) { l.MaxHourlyCost = nil }),
	clusterLimit("maxMonthlyCost", func(l *v1alpha1.ClusterLimits) { l.MaxMonthlyCost = nil }),
	clusterLimit("maxNewNodesPerHour", func(l *v1alpha1.ClusterLimits) { l.MaxNewNodesPerHour = nil }),
	scalingField("minGPUs", func(s *v1alpha1.Scaling) {
		if s.MinGPUs != nil {
			s.MinGPUs = new(int32(0))
		}
	}),
	scalingField("maxGPUs", func(s *v1alpha1.Scaling) { s.MaxGPUs = nil }),
	scalingField("maxNodes", func(s *v1alpha1.Scaling) { s.MaxNodes = nil }),
	scalingField("maxHourlyCost", func(s *v1alpha1.Scaling) { s.MaxHourlyCost = nil }),
	scalingField("maxMonthlyCost", func(s *v1alpha1.Scaling) { s.MaxMonthlyCost = nil }),
	scalingField("maxNewNodesPerHour", func(s *v1alpha1.Scaling) { s.MaxNewNodesPerHour = nil }),
	scalingField("nodeGroups", func(s *v1alpha1.Scaling) { s.NodeGroups, s.TiedNodeGroups = nil, nil }),
	scalingField("spotPolicy", func(s *v1alpha1.Scaling) { s.SpotPolicy = "" }),
	missingScaling,
	providerLimits,
	queueSetting("the monthly budget", func(q *queuev2.Queue) { delete(q.Annotations, v1alpha1.MaxMonthlyCostAnnotation) }),
	queueSetting("the annotation "+v1alpha1.ScalingAnnotation, func(q *queuev2.Queue) {
		if q.Annotations[v1alpha1.ScalingAnnotation] != "" {
			// Without the annotation, the queue might buy nothing. To be valid, it needs a limit, so it gets one that no trace reaches.
			q.Annotations[v1alpha1.ScalingAnnotation] = "{maxNewNodesPerHour: 1000000000}"
		}
	}),
	queueSetting("the annotation "+v1alpha1.GPUModelsAnnotation, func(q *queuev2.Queue) { delete(q.Annotations, v1alpha1.GPUModelsAnnotation) }),
	queueSetting("the limit", func(q *queuev2.Queue) {
		if r := q.Spec.Resources; r != nil {
			r.GPU.Limit, r.CPU.Limit, r.Memory.Limit = queuev2.Unlimited, queuev2.Unlimited, queuev2.Unlimited
		}
	}),
}

func clusterLimit(field string, remove func(*v1alpha1.ClusterLimits)) restriction {
	return func(r *Replay) []string { return placeIfChanged("limits."+field, &r.Config.Limits, remove) }
}

func scalingField(field string, remove func(*v1alpha1.Scaling)) restriction {
	return func(r *Replay) []string {
		places := placeIfChanged("defaults.scaling."+field, r.Config.Defaults.Scaling, remove)
		for _, name := range slices.Sorted(maps.Keys(r.Config.Queues)) {
			places = append(places, placeIfChanged("queues."+name+".scaling."+field, r.Config.Queues[name].Scaling, keepingDefaults(remove))...)
		}
		return places
	}
}

// keepingDefaults removes a field from the section of a queue without changing which of the other default limits the section replaces.
func keepingDefaults(remove func(*v1alpha1.Scaling)) func(*v1alpha1.Scaling) {
	limitsSize := func(s *v1alpha1.Scaling) bool {
		return s.MaxGPUs != nil || len(s.MaxNodes) > 0 || s.MaxHourlyCost != nil || s.MaxNewNodesPerHour != nil
	}
	return func(s *v1alpha1.Scaling) {
		before := *s
		switch remove(s); {
		case limitsSize(&before) && !limitsSize(s):
			s.MaxGPUs = new(int32(math.MaxInt32))
		case s.IsEmpty() && !before.IsEmpty():
			s.MinGPUs = new(int32(0))
		}
	}
}

// missingScaling is the restriction that a queue without any scaling settings buys no nodes.
func missingScaling(r *Replay) []string {
	isAnnotated := map[string]bool{}
	for _, q := range r.Queues {
		isAnnotated[q.Name] = q.Annotations[v1alpha1.ScalingAnnotation] != ""
	}
	lacksScaling := func(j Job) bool { return r.Config.Queues[r.queueOf(j)].Scaling == nil && !isAnnotated[r.queueOf(j)] }
	if r.Config.Defaults.Scaling != nil || !slices.ContainsFunc(r.Jobs, lacksScaling) {
		return nil
	}
	r.Config.Defaults.Scaling = &v1alpha1.Scaling{}
	return []string{"the lack of defaults.scaling"}
}

// providerLimits is the restriction by the limits of NodePools.
func providerLimits(r *Replay) (places []string) {
	limited := r.Groups
	for _, g := range limited() {
		for _, l := range g.Limits {
			places = append(places, l.Name)
		}
	}
	r.Groups = func() map[string]*simulate.Group {
		groups := limited()
		for _, g := range groups {
			g.Limits = nil
		}
		return groups
	}
	slices.Sort(places)
	return slices.Compact(places)
}

func queueSetting(name string, remove func(*queuev2.Queue)) restriction {
	return func(r *Replay) (places []string) {
		for _, q := range r.Queues {
			before := q.DeepCopy()
			if remove(q); !reflect.DeepEqual(before, q) {
				places = append(places, name+" of queue "+q.Name)
			}
		}
		return places
	}
}

// placeIfChanged removes a field from some settings, which may be nil. It returns the place if the field was set.
func placeIfChanged[T any](place string, settings *T, remove func(*T)) []string {
	if settings == nil {
		return nil
	}
	before := *settings
	if remove(settings); reflect.DeepEqual(before, *settings) {
		return nil
	}
	return []string{place}
}

// without returns a copy of the replay without some restrictions, and the places where they were set.
func (r *Replay) without(removed ...restriction) (_ *Replay, places []string) {
	out := *r
	out.Config, out.Queues, out.WithoutForecasts, out.Progress = r.Config.DeepCopy(), nil, true, nil
	for _, q := range r.Queues {
		out.Queues = append(out.Queues, q.DeepCopy())
	}
	for _, remove := range removed {
		places = append(places, remove(&out)...)
	}
	return &out, places
}

// unrestricted runs capmgr without any restrictions. It returns nil if there are none.
func (r *Replay) unrestricted(ctx context.Context) (*Result, error) {
	free, places := r.without(restrictions...)
	if len(places) == 0 {
		return nil, nil
	}
	result, _, err := free.Capmgr(ctx)
	if err != nil {
		return nil, fmt.Errorf("simulate without %s: %w", places[0], err)
	}
	result.Name = "capmgr without these settings"
	return result, nil
}

// maxJobsToBlame limits the extra jobs that are simulated to find out which restrictions matter.
const maxJobsToBlame = 10_000

// blame names the restrictions that change the unrestricted result by themselves. It names all of them if they only matter together, or
// if the trace is too long to try each.
func (r *Replay) blame(ctx context.Context, unrestricted *Result) (blamed []string, _ error) {
	set := slices.DeleteFunc(slices.Clone(restrictions), func(one restriction) bool {
		_, places := r.without(one)
		return len(places) == 0
	})
	_, all := r.without(set...)
	if len(set) == 1 || len(set)*len(r.Jobs) > maxJobsToBlame {
		return all, nil
	}
	for k, one := range set {
		alone, _ := r.without(slices.Concat(set[:k], set[k+1:])...)
		result, _, err := alone.Capmgr(ctx)
		if err != nil {
			return nil, err
		}
		if _, places := r.without(one); result.differsFrom(unrestricted) {
			blamed = append(blamed, places...)
		}
	}
	if len(blamed) == 0 {
		return all, nil
	}
	return blamed, nil
}

func (r *Result) differsFrom(other *Result) bool {
	const cent = 0.01
	return math.Abs(r.Dollars-other.Dollars) >= cent || r.MeanWait != other.MeanWait || r.Unfinished != other.Unfinished
}
