package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

const (
	// minVolumeTimeout is the shortest time that a gang keeps its capacity while it waits for volumes.
	minVolumeTimeout = time.Minute
	// volumeInterval is how long to wait before first reading the provisioners' events. Later intervals double, because each
	// new event causes a status write.
	volumeInterval = 5 * time.Second
	// maxVolumeEvents limits the events that are read to find out why a claim has no volume.
	maxVolumeEvents = 500
)

// volumeBinder gets volumes for the PersistentVolumeClaims of a gang that use the binding mode WaitForFirstConsumer.
type volumeBinder struct {
	*environment
	kube kubernetes.Interface
	// plugin is kube-scheduler's volume binder. If it is nil, pods are bound without waiting for their claims.
	plugin *fit.VolumeBinder
}

// reserve chooses volumes for the claims of a gang, and returns nil if no claim needs one. It must not run in the
// background, because the next gang of the plan has to get different volumes.
func (v *volumeBinder) reserve(ctx context.Context, b plan.Bind) (*fit.PodVolumes, error) {
	if v.plugin == nil {
		return nil, nil
	}
	pods := make([]fit.PodOnNode, 0, len(b.Assignments))
	for _, a := range b.Assignments {
		pods = append(pods, fit.PodOnNode{
			Pod:  types.NamespacedName{Namespace: a.Namespace, Name: a.Pod},
			UID:  types.UID(a.UID),
			Node: a.Node,
		})
	}
	volumes, err := v.plugin.Reserve(ctx, pods)
	if volumes != nil {
		v.cache.AwaitVolumes(b.Gang, claimsText(volumes.UnboundClaims()), "")
	}
	return volumes, err
}

// bind waits until all claims of a gang have volumes. Meanwhile, the cache assumes that the pods are bound, which holds their
// capacity. If enough pods for the gang's minimum have their volumes after minVolumeTimeout, it stops waiting for the other
// pods. failures is the number of consecutive failed binds of the gang.
func (v *volumeBinder) bind(ctx context.Context, g *gangBind, failures int) error {
	if g.volumes == nil {
		return g.volumeError
	}
	defer v.cache.AwaitVolumes(g.Gang, "", "")
	started, timeout := v.now(), v.timeout(g, failures)
	bindCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := make(chan error, 1)
	v.tasks.spawn(func() {
		done <- guard.Run("bind volumes of "+g.Gang.String(), func() error { return g.volumes.Bind(bindCtx) })
	})
	pauses := backoff.Doubling{First: volumeInterval, Max: timeout}
	for check := 1; ; check++ {
		select {
		case err := <-done:
			if err == nil || ctx.Err() != nil {
				return err
			}
			if v.leaveWithoutVolumes(ctx, g) {
				return nil
			}
			if bindCtx.Err() != nil {
				err = fmt.Errorf("gave up after %s", timeout)
			}
			err = v.explain(ctx, g, started, err)
			g.missing = snapshot.StartFailure{Action: snapshot.BindVolume, Message: err.Error()}
			return err
		case <-time.After(pauses.After(check)):
			if claims := g.volumes.UnboundClaims(); len(claims) > 0 {
				v.cache.AwaitVolumes(g.Gang, claimsText(claims), v.provisionerWarning(ctx, claims, started))
			}
			if v.now().Sub(started) >= minVolumeTimeout && g.withVolumes(ctx) != nil {
				cancel()
			}
		}
	}
}

// withVolumes returns the UIDs of the pods in a bind that have their volumes. If one pod of a multi-host replica lacks a
// volume, the whole replica is left out. The result is nil if the remaining pods do not reach the gang's minimum.
func (g *gangBind) withVolumes(ctx context.Context) map[string]bool {
	if g.before == nil {
		return nil
	}
	lacking, incomplete := g.volumes.Lacking(ctx), map[string]bool{}
	for _, p := range g.before.Members {
		if lacking[p.UID] && p.Replica != "" {
			incomplete[p.Replica] = true
		}
	}
	ready := map[string]bool{}
	for _, a := range g.Assignments {
		ready[a.UID] = !lacking[a.UID]
	}
	after, some := *g.before, false
	after.Members = slices.Clone(g.before.Members)
	for k, p := range after.Members {
		ready[p.UID] = ready[p.UID] && !incomplete[p.Replica]
		if ready[p.UID] {
			bound := *p
			bound.Node = "planned"
			after.Members[k], some = &bound, true
		}
	}
	if !some || !hasMinimum(&after) {
		return nil
	}
	return ready
}

// leaveWithoutVolumes removes the pods that lack volumes from a bind, and leaves them for a later one. It returns false, and
// changes nothing, if the gang cannot run without them.
func (v *volumeBinder) leaveWithoutVolumes(ctx context.Context, g *gangBind) bool {
	ready := g.withVolumes(ctx)
	if ready == nil {
		return false
	}
	left := func(a plan.Assignment) bool { return !ready[a.UID] }
	for _, a := range g.Assignments {
		if left(a) {
			v.cache.ForgetAssumedBind(types.UID(a.UID))
		}
	}
	g.Assignments = slices.DeleteFunc(slices.Clone(g.Assignments), left)
	g.untried = g.Assignments
	return true
}

// explain returns an error that names the claims without a volume. It quotes their provisioner's warning as the cause, or wraps
// err if there is no warning.
func (v *volumeBinder) explain(ctx context.Context, g *gangBind, since time.Time, err error) error {
	claims := g.volumes.UnboundClaims()
	if len(claims) == 0 {
		return err
	}
	if warning := v.provisionerWarning(ctx, claims, since); warning != "" {
		return fmt.Errorf("%s: %s", claimsText(claims), warning)
	}
	return fmt.Errorf("%s: %w", claimsText(claims), err)
}

// timeout returns how long a gang waits for its volumes. The first attempt waits as long as kube-scheduler would. Each failure
// halves the time, because the provisioners continue anyway and other gangs can use the capacity meanwhile. Additional pods of
// a running gang wait only for minVolumeTimeout, because they block all other binds of that gang.
func (v *volumeBinder) timeout(g *gangBind, failures int) time.Duration {
	if g.before != nil && hasMinimum(g.before) {
		return minVolumeTimeout
	}
	return max(minVolumeTimeout, v.plugin.Timeout>>failures)
}

// claimsText says which claims have no volume.
func claimsText(claims []*corev1.PersistentVolumeClaim) string {
	const most = 3
	var names []string
	for _, c := range claims[:min(len(claims), most)] {
		names = append(names, c.Name)
	}
	switch {
	case len(claims) == 0:
		return ""
	case len(claims) == 1:
		return "claim " + names[0] + " has no volume"
	case len(claims) > most:
		names = append(names, fmt.Sprintf("%d more", len(claims)-most))
	}
	last := len(names) - 1
	return "claims " + strings.Join(names[:last], ", ") + " and " + names[last] + " have no volume"
}

// provisionerWarning returns the latest warning event about the claims since the given time, or "" if there is none. The claims
// must be in one namespace. Events are the only sign of a failure, because most provisioners keep trying.
func (v *volumeBinder) provisionerWarning(
	ctx context.Context, claims []*corev1.PersistentVolumeClaim, since time.Time,
) string {
	events, err := v.kube.CoreV1().Events(claims[0].Namespace).List(ctx, metav1.ListOptions{
		FieldSelector: "involvedObject.kind=PersistentVolumeClaim,type=Warning",
		Limit:         maxVolumeEvents,
	})
	if err != nil {
		v.log.Error(err, "Failed to read the events of claims", "namespace", claims[0].Namespace)
		return ""
	}
	var latest *corev1.Event
	for k := range events.Items {
		event := &events.Items[k]
		concerns := slices.ContainsFunc(claims, func(c *corev1.PersistentVolumeClaim) bool {
			return c.UID == event.InvolvedObject.UID
		})
		if concerns && !lastSeen(event).Before(since.Truncate(time.Second)) &&
			(latest == nil || lastSeen(event).After(lastSeen(latest))) {
			latest = event
		}
	}
	if latest == nil {
		return ""
	}
	warning := latest.Reason + ": " + messageOf(errors.New(latest.Message))
	if len(claims) > 1 {
		warning = latest.InvolvedObject.Name + ": " + warning
	}
	return warning
}

func lastSeen(e *corev1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	if !e.LastTimestamp.IsZero() {
		return e.LastTimestamp.Time
	}
	return e.EventTime.Time
}
