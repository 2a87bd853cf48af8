package containers

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestErrorOf(t *testing.T) {
	type state = corev1.ContainerState
	now := time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) metav1.Time { return metav1.NewTime(now.Add(-d)) }
	waits := func(reason string) state { return state{Waiting: &corev1.ContainerStateWaiting{Reason: reason}} }
	runs := func(d time.Duration) state { return state{Running: &corev1.ContainerStateRunning{StartedAt: ago(d)}} }
	ended := func(code int32, after time.Duration) state {
		return state{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, StartedAt: ago(after), FinishedAt: ago(0), Message: "a password"}}
	}
	for name, c := range map[string]struct {
		state, last   state
		restarts      int32
		ready, isInit bool
		want          string
	}{
		"a slow pull":                    {state: waits("ContainerCreating")},
		"a loading model":                {state: runs(time.Hour)},
		"the first crash":                {state: ended(1, time.Second)},
		"a single restart":               {state: runs(time.Second), last: ended(1, time.Second), restarts: 1},
		"the second crash":               {state: ended(1, time.Second), restarts: 1, want: CrashLoopBackOff},
		"the second crash in days":       {state: ended(1, 48*time.Hour), restarts: 1},
		"ready between crashes":          {state: runs(time.Second), last: ended(1, time.Minute), restarts: 2, ready: true, want: CrashLoopBackOff},
		"a slow loop":                    {state: runs(10 * time.Minute), last: ended(137, 12*time.Minute), restarts: 2, want: CrashLoopBackOff},
		"a few crashes while it works":   {state: runs(10 * time.Minute), last: ended(137, 15*time.Minute), restarts: 3, ready: true},
		"a slow loop while it works":     {state: runs(10 * time.Minute), last: ended(137, 15*time.Minute), restarts: 4, ready: true, want: CrashLoopBackOff},
		"working after a slow loop":      {state: runs(time.Hour), last: ended(137, 15*time.Minute), restarts: 4, ready: true},
		"loading after a loop":           {state: runs(2 * time.Minute), last: ended(1, time.Second), restarts: 5},
		"a command that always ends":     {state: ended(0, time.Second), restarts: 3, want: CrashLoopBackOff},
		"an init container that is done": {state: ended(0, time.Second), restarts: 3, isInit: true},
		"the image of an init container": {state: waits("InvalidImageName"), isInit: true, want: "InvalidImageName"},
	} {
		s := corev1.ContainerStatus{State: c.state, LastTerminationState: c.last, RestartCount: c.restarts, Ready: c.ready}
		for _, s := range []corev1.ContainerStatus{s, Trim(&s)} {
			p := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{s}}}
			if c.isInit {
				p.Status = corev1.PodStatus{InitContainerStatuses: p.Status.ContainerStatuses}
			}
			if got := ErrorOf(p, now); got.Reason != c.want || strings.Contains(got.Message, "password") {
				t.Errorf("%s: got %+v, want the reason %q", name, got, c.want)
			}
		}
	}
}

func TestClean(t *testing.T) {
	got := Clean("first\x1b[2J\n\u202e" + strings.Repeat("é\xff", 1<<16) + "last")
	isPlain := utf8.ValidString(got) && !strings.ContainsAny(got, "\x1b\n\u202e")
	if !isPlain || len(got) > MaxMessageLength || !strings.HasPrefix(got, "first") || !strings.HasSuffix(got, "last") || Clean(got) != got {
		t.Errorf("got %q", got)
	}
}
