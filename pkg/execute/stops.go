package execute

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxStopAge is how long after its deadline a new leader still completes a stop. After that, the reason for it may be gone.
const maxStopAge = 10 * time.Minute

// gang returns the gang whose pods are stopped.
func (s stop) gang() snapshot.ObjectRef {
	switch {
	case s.Resize != nil:
		return s.Resize.Gang
	case s.Suspension != nil:
		return s.Suspension.Gang
	}
	return s.Evictions[0].Gang
}

// drainOrder returns the workers that are drained first. If the steps have different deadlines, the earliest one applies to all.
func (s stop) drainOrder() (order drainOrder) {
	add := func(o drainOrder) {
		workers := slices.Concat(order.workers, o.workers)
		if len(o.workers) > 0 && (len(order.workers) == 0 || o.deadline.Before(order.deadline)) {
			order = o
		}
		order.workers = workers
	}
	if r := s.Resize; r != nil {
		add(drainOrder{r.Cluster, r.RemovedWorkers, r.Deadline, r.Reason})
	}
	if u := s.Suspension; u != nil {
		add(drainOrder{u.Cluster, u.Drained, u.Deadline, u.Reason})
	}
	for _, e := range s.Evictions {
		add(drainOrder{e.Cluster, e.Drained, e.Deadline, e.Reason})
	}
	return order
}

// pods returns the UIDs of the pods that the steps name.
func (s stop) pods() (uids []types.UID) {
	for _, w := range s.drainOrder().workers {
		uids = append(uids, types.UID(w.UID))
	}
	for _, e := range s.Evictions {
		for _, p := range e.Pods {
			uids = append(uids, types.UID(p.UID))
		}
	}
	return uids
}

// workersOtherThan returns the UIDs of the workers that the stop should have drained, but that are not among the given ones.
func (s stop) workersOtherThan(drained []plan.RemovedWorker) (uids []types.UID) {
	for _, w := range s.drainOrder().workers {
		if !slices.Contains(drained, w) {
			uids = append(uids, types.UID(w.UID))
		}
	}
	return uids
}

// evictionsWithout returns a copy of the evictions that spares some pods.
func (s stop) evictionsWithout(spared []types.UID) []plan.Evict {
	evictions := slices.Clone(s.Evictions)
	for k, e := range evictions {
		evictions[k].Pods = slices.DeleteFunc(slices.Clone(e.Pods), func(p plan.PodRef) bool { return slices.Contains(spared, types.UID(p.UID)) })
	}
	return evictions
}

// renderedFor returns a copy whose reasons have only the names that a reader may see. A saved text no longer knows which of its parts are names.
func (s stop) renderedFor(reader *plan.Reader) stop {
	if s.Resize != nil {
		s.Resize = new(*s.Resize)
		s.Resize.Reason = s.Resize.Reason.For(reader)
	}
	if s.Suspension != nil {
		s.Suspension = new(*s.Suspension)
		s.Suspension.Reason = s.Suspension.Reason.For(reader)
	}
	s.Evictions = slices.Clone(s.Evictions)
	for k := range s.Evictions {
		s.Evictions[k].Reason = s.Evictions[k].Reason.For(reader)
	}
	return s
}

// groupStops combines each suspension with all evictions of its gang, because a RayJob may fail if it loses any pod before it is suspended.
// Any other eviction with a drain is a stop of its own, so that nothing else waits for it. The remaining evictions form the last stop.
func groupStops(now time.Time, suspensions []plan.Suspend, evictions []plan.Evict) (stops []stop) {
	index := map[snapshot.ObjectRef]int{}
	for _, s := range suspensions {
		if _, known := index[s.Gang]; !known {
			index[s.Gang] = len(stops)
			stops = append(stops, stop{Began: now, Suspension: &s})
		}
	}
	var rest []plan.Evict
	for _, e := range evictions {
		switch k, isSuspended := index[e.Gang]; {
		case isSuspended:
			stops[k].Evictions = append(stops[k].Evictions, e)
		case len(e.Drained) > 0:
			stops = append(stops, stop{Began: now, Evictions: []plan.Evict{e}})
		default:
			rest = append(rest, e)
		}
	}
	if len(rest) > 0 {
		stops = append(stops, stop{Began: now, Evictions: rest})
	}
	return stops
}

// readStops returns the stops that the previous leader has left unfinished. If they cannot be read, the next plan decides again.
func (s *stateStore) readStops(ctx context.Context) (stops []stop) {
	object, err := s.kube.CoreV1().ConfigMaps(s.configMap.Namespace).Get(ctx, s.configMap.Name, metav1.GetOptions{})
	if err == nil && object.Data[stopsKey] != "" {
		err = json.Unmarshal([]byte(object.Data[stopsKey]), &stops)
	}
	if client.IgnoreNotFound(err) != nil {
		s.log.Error(err, "Failed to read which Ray workers are draining")
		return nil
	}
	return slices.DeleteFunc(stops, func(saved stop) bool {
		return s.now().Sub(saved.drainOrder().deadline) > maxStopAge || !slices.ContainsFunc(saved.pods(), s.cache.IsBound)
	})
}

// keepStop saves a stop for the next leader if it has a deadline. The caller must call done when the stop has ended.
func (s *stateStore) keepStop(ctx context.Context, running stop) (done func()) {
	if !running.drainOrder().deadline.After(s.now()) {
		return func() {}
	}
	save := func() {
		if err := s.save(ctx); err != nil && ctx.Err() == nil {
			s.log.Error(err, "Failed to persist which Ray workers are draining")
		}
	}
	remove := s.stops.add(running.renderedFor(s.readers.of(running.gang().Namespace)))
	save()
	return func() {
		if ctx.Err() == nil {
			remove()
			save()
		}
	}
}
