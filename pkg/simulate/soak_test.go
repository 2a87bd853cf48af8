package simulate

import (
	"flag"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/test/bench/usage"
)

var soakDays = flag.Int("simulate.days", 30, "how many days BenchmarkSoak simulates")

const (
	// firstDays is the beginning with which the end is compared. Whatever is kept for some hours has its size by then.
	firstDays = 3
	// maxSlowdown is for the reference event. A structure that is never cleaned up makes it several times as slow.
	maxSlowdown = 1.5
	// maxHeapGrowth leaves room for the bounded structures to fill.
	maxHeapGrowth = 4 << 20
)

// bound returns the limit of a structure that grows until it reaches one, and 0 for all others. It only looks at the end
// of the path, because several parts of the cache may point to the same structure.
func bound(path string) int {
	for suffix, limit := range map[string]int{"fit.answers": 1 << 16, "history.records": 2000} {
		if strings.HasSuffix(path, suffix) {
			return limit
		}
	}
	return 0
}

// BenchmarkSoak fails if a leader or a standby is larger after weeks of churn than after its first days, or if the
// leader is slower.
//
// A decision may take up to 1.5 times as long as on the third day, and the heap may grow by up to 4 MiB. No long-lived map or slice may
// keep growing.
func BenchmarkSoak(b *testing.B) {
	young, old := newChurn(b), newChurn(b)
	old.standbys = []*standby{newStandby(old)}
	first := map[string]int{}
	for range firstDays {
		young.day()
		old.day()
		for name, size := range old.sizes() {
			first[name] = max(first[name], size)
		}
	}
	before := usage.LiveHeap()
	for range *soakDays - firstDays {
		old.day()
	}
	growth := usage.LiveHeap() - before
	if growth > maxHeapGrowth {
		b.Errorf("the live heap has grown by %.0f bytes, want at most %d", growth, maxHeapGrowth)
	}
	last := old.sizes()
	// The pods of the first days are in few namespaces. Later, each pod may have its own.
	for name := range last {
		if pods, is := strings.CutSuffix(name, ".byNamespace"); is {
			first[name] = max(first[name], last[pods+".byUID"]/2)
		}
	}
	for _, name := range sorted(last) {
		if limit := max(2*first[name]+20, bound(name)); last[name] > limit {
			b.Errorf("%s has grown from %d to %d, want at most %d", name, first[name], last[name], limit)
		}
	}

	var early, late []time.Duration
	for range 201 { // in turns, so that other load affects both
		early, late = append(early, young.reference()), append(late, old.reference())
	}
	slowdown := median(late).Seconds() / median(early).Seconds()
	if slowdown > maxSlowdown {
		b.Errorf("the reference event takes %s, and took %s on day %d", median(late), median(early), firstDays)
	}
	b.Logf("%d days, %d workloads, %d nodes, %d resumes, %d evictions; %d sizes compared; reference event %s, then %s",
		*soakDays, old.submitted, old.booted, old.resumed, old.evicted, len(last), median(early), median(late))
	if old.booted == 0 || old.resumed == 0 || old.evicted == 0 {
		b.Error("the churn lacks purchases, resumes or evictions")
	}
	b.ReportMetric(slowdown, "slowdown")
	b.ReportMetric(growth/(1<<20), "MiB-grown")
	b.ReportMetric(0, "ns/op")

	with := usage.LiveHeap()
	old.standbys = nil
	b.ReportMetric((with-usage.LiveHeap())/(1<<20), "MiB-standby")
	runtime.KeepAlive(old)
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}

// reference returns the processor time from the arrival of a pod to the plan.
func (c *churn) reference() time.Duration {
	p := &corev1.Pod{Spec: c.template(1000, 0).Spec}
	p.Namespace, p.Name, p.Labels = "reference", "pod", inQueue(c.queues[0])
	defer c.Delete(p)
	return usage.Thread(func() {
		c.PutPod(p)
		c.Decide()
	})
}

// sizes returns the lengths of what lives as long as the process.
func (c *churn) sizes() map[string]int {
	state := c.manager.cache.SavedState(c.Now)
	saved, err := state.Encode()
	c.check(err)
	sizes := map[string]int{"goroutines": runtime.NumGoroutine(), "KiB of saved state": len(saved) >> 10}
	parts := map[string]any{
		"cache": c.manager.cache, "scheduler": c.manager.scheduler, "fit": c.manager.fit, "history": &c.history, "standby": c.standbys[0].cache,
	}
	for name, part := range parts {
		const pointers = 4
		addLengths(sizes, name, reflect.ValueOf(part), pointers)
	}
	return sizes
}

// addLengths adds the length of each map and slice in capmgr's structs, behind at most some pointers.
func addLengths(sizes map[string]int, path string, v reflect.Value, pointers int) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer && !v.IsNil() && pointers > 0:
		addLengths(sizes, path, v.Elem(), pointers-1)
	case kind == reflect.Struct && strings.Contains(v.Type().PkgPath(), "capmgr/pkg/"):
		for field, value := range v.Fields() {
			addLengths(sizes, path+"."+field.Name, value, pointers)
		}
	case kind == reflect.Slice:
		sizes[path] = v.Len()
	case kind == reflect.Map:
		sizes[path] = v.Len()
		for _, value := range v.Seq2() {
			if value.Kind() == reflect.Map || value.Kind() == reflect.Slice {
				sizes[path+"[]"] += value.Len()
			}
		}
	}
}
