package gcs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var nodeID = strings.Repeat("ab", nodeIDLength)

func idle() *autoscalerpb.ClusterResourceState {
	return &autoscalerpb.ClusterResourceState{NodeStates: []*autoscalerpb.NodeState{{
		NodeId: []byte(strings.Repeat("\xab", nodeIDLength)), InstanceId: "pod-1", RayNodeTypeName: "workers",
		Status: autoscalerpb.NodeStatus_IDLE, IdleDurationMs: 9000,
	}}}
}

// testHeads has a poller and its heads by address.
type testHeads struct {
	poller *Poller
	heads  map[string]*fakegcs.Server
	stop   func()
}

// run runs a test in virtual time with some heads. Their UIDs and addresses are head-0, head-1 and so on.
func run(t *testing.T, heads int, opts Options, test func(t *testing.T, f *testHeads)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &testHeads{heads: map[string]*fakegcs.Server{}}
		var targets []Target
		for i := range heads {
			name := fmt.Sprintf("head-%d", i)
			f.heads[name] = fakegcs.Start()
			f.heads[name].Answer(idle())
			targets = append(targets, Target{UID: name, Name: name, Address: name})
		}
		opts.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return f.heads[address].Dial(ctx, address)
		}
		opts.Jitter = func(d time.Duration) time.Duration { return d }
		f.poller = NewPoller(opts)
		f.poller.Watch(targets)
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error)
		f.stop = cancel
		go func() { done <- f.poller.Start(ctx) }()
		test(t, f)
		cancel()
		if err := <-done; err != nil {
			t.Errorf("poller: got error %v", err)
		}
		for _, h := range f.heads {
			h.Stop()
		}
		synctest.Wait()
	})
}

func (f *testHeads) last(t *testing.T, uid string) HeadStatus {
	t.Helper()
	synctest.Wait()
	a, ok := f.poller.Last(uid)
	if !ok {
		t.Fatalf("%s is not polled", uid)
	}
	return a
}

func TestLast(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		time.Sleep(100 * time.Millisecond)
		if a := f.last(t, "head-0"); !a.Fresh(time.Now(), time.Second) || a.State.Nodes[0].Pod != "pod-1" {
			t.Fatalf("after the start: got %+v, want a fresh status", a)
		}
		f.heads["head-0"].BeSlow(true)
		time.Sleep(30 * time.Second)
		a := f.last(t, "head-0")
		if !a.Known() || a.Fresh(time.Now(), 20*time.Second) || a.Err == nil || a.Failed.IsZero() {
			t.Errorf("head does not respond: got %+v, want the old status and an error", a)
		}
		f.heads["head-0"].BeSlow(false)
		time.Sleep(breakerPause.Max)
		if a := f.last(t, "head-0"); a.Err != nil || !a.Fresh(time.Now(), 10*time.Second) {
			t.Errorf("head responds again: got %+v, want a fresh status", a)
		}
	})
}

func TestUnavailableHeadsDoNotDelayOthers(t *testing.T) {
	for name, fail := range map[string]func(*fakegcs.Server){
		"slow":        func(s *fakegcs.Server) { s.BeSlow(true) },
		"unavailable": func(s *fakegcs.Server) { s.Die(true) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 40, Options{Workers: 4}, func(t *testing.T, f *testHeads) {
				for i := range 39 {
					fail(f.heads[fmt.Sprintf("head-%d", i)])
				}
				// The first round includes all heads, because none has failed yet.
				time.Sleep(40 * 2 * time.Second / 4)
				for range 60 {
					time.Sleep(time.Second)
					if a := f.last(t, "head-39"); !a.Fresh(time.Now(), 6*time.Second) {
						t.Fatalf("the status of the available head is %s old", a.Age(time.Now()))
					}
				}
			})
		})
	}
}

func TestConnections(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		time.Sleep(61 * time.Second) // between two polls
		_, err := f.poller.Drain(t.Context(), "head-0", DrainRequest{Node: nodeID, Reason: IdleTermination})
		if err != nil {
			t.Fatal(err)
		}
		if dials, calls := f.heads["head-0"].Dials(), f.heads["head-0"].Calls(); dials != 1 || calls < 20 {
			t.Errorf("%d calls over %d connections, want one connection", calls, dials)
		}
		f.poller.Watch(nil)
		if _, ok := f.poller.Last("head-0"); ok {
			t.Error("a deleted cluster still has a status")
		}
		calls := f.heads["head-0"].Calls()
		time.Sleep(time.Minute)
		if f.heads["head-0"].Calls() != calls {
			t.Error("a deleted cluster is still polled")
		}
	})
}

func TestCircuitBreaker(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		f.heads["head-0"].BeSlow(true)
		time.Sleep(10 * time.Minute)
		if calls := f.heads["head-0"].Calls(); calls > 20 {
			t.Errorf("a head that does not respond was polled %d times in 10 minutes, want at most 20", calls)
		}
		synctest.Wait()
		started := time.Now()
		_, err := f.poller.Drain(t.Context(), "head-0", DrainRequest{Node: nodeID, Reason: Preemption})
		if !errors.Is(err, ErrUnavailable) || time.Since(started) > 0 {
			t.Errorf("drain returned after %s with error %v, want ErrUnavailable at once", time.Since(started), err)
		}
	})
}

// The token is read for the first poll, and again only after the head has rejected it.
func TestTokens(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		head := f.heads["head-0"]
		head.RequireToken("first")
		time.Sleep(30 * time.Second)
		a := f.last(t, "head-0")
		if !Denied(a.Err) || head.Calls() > 2 {
			t.Errorf("without the token: got error %v after %d calls, want it to be denied after at most 2",
				a.Err, head.Calls())
		}

		var secret atomic.Value
		var reads atomic.Int64
		token := NewToken(func(context.Context) (string, error) {
			reads.Add(1)
			if value, ok := secret.Load().(string); ok {
				return value, nil
			}
			return "", NoCredentials("there is none yet")
		})
		f.poller.Watch([]Target{{UID: "head-0", Name: "head-0", Address: "head-0", Token: token}})
		calls := head.Calls()
		time.Sleep(time.Second)
		if a := f.last(t, "head-0"); Explain(a.Err) != "no credentials for the Ray head: there is none yet" ||
			Denied(a.Err) || head.Calls() > calls {
			t.Errorf("before the token exists: got error %v after %d calls", a.Err, head.Calls()-calls)
		}

		secret.Store("first")
		time.Sleep(10 * time.Minute)
		if a := f.last(t, "head-0"); a.Err != nil || !a.Known() || reads.Load() != 2 || head.Calls() < 100 {
			t.Errorf("with the token: got error %v, %d calls and %d reads of the token, want 2",
				a.Err, head.Calls(), reads.Load())
		}

		secret.Store("second")
		head.RequireToken("second")
		time.Sleep(2 * time.Minute)
		if a := f.last(t, "head-0"); a.Err != nil || reads.Load() != 3 {
			t.Errorf("with a new token: got error %v and %d reads of the token, want 3", a.Err, reads.Load())
		}
	})
}

func TestPassiveHeads(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		f.heads["head-0"].BePassive(3)
		time.Sleep(time.Second)
		if a := f.last(t, "head-0"); a.Err != nil || !a.Known() {
			t.Errorf("head becomes active: got error %v", a.Err)
		}
		f.heads["head-0"].BePassive(1000)
		time.Sleep(10 * time.Second)
		if a := f.last(t, "head-0"); !a.Known() || !Passive(a.Err) {
			t.Errorf("head stays passive: got error %v, want one that says so", a.Err)
		}
	})
}

func TestDrain(t *testing.T) {
	busy, free := func() bool { return true }, func() bool { return false }
	deadline := time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)
	cases := map[string]struct {
		reason Reason
		busy   func() bool
		want   bool
		after  demand.Status // after is empty if the node has exited.
	}{
		"idle":                 {IdleTermination, free, true, ""},
		"idle and busy again":  {IdleTermination, busy, false, demand.Idle},
		"preempted while busy": {Preemption, busy, true, demand.Draining},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
				head := f.heads["head-0"]
				head.BusyAtDrain(c.busy)
				got, err := f.poller.Drain(t.Context(), "head-0", DrainRequest{
					Node: nodeID, Reason: c.reason, Deadline: deadline, Message: "team-b needs it",
				})
				if err != nil || got.Accepted != c.want || got.Accepted != (got.Message == "") {
					t.Fatalf("got %+v, %v; want accepted %v", got, err, c.want)
				}
				time.Sleep(4 * time.Second)
				if c.want {
					d := head.Drains()[0]
					if d.GetDeadlineTimestampMs() != deadline.UnixMilli() || d.GetReasonMessage() != "team-b needs it" {
						t.Errorf("got drain request %v, want the deadline and the message", d)
					}
				}
				var after demand.Status
				if nodes := f.last(t, "head-0").State.Nodes; len(nodes) > 0 {
					after = nodes[0].Status
				}
				if after != c.after {
					t.Errorf("got node status %q, want %q", after, c.after)
				}
			})
		})
	}
}

func TestInvalidDrainRequests(t *testing.T) {
	run(t, 1, Options{}, func(t *testing.T, f *testHeads) {
		time.Sleep(time.Second)
		calls := f.heads["head-0"].Calls()
		for _, r := range []DrainRequest{
			{Node: "ab", Reason: Preemption},
			{Node: "xyz", Reason: Preemption},
			{Node: nodeID},
		} {
			if _, err := f.poller.Drain(t.Context(), "head-0", r); err == nil {
				t.Errorf("%+v: got no error", r)
			}
		}
		_, err := f.poller.Drain(t.Context(), "other", DrainRequest{Node: nodeID, Reason: Preemption})
		if !errors.Is(err, ErrUnknown) {
			t.Errorf("unknown cluster: got error %v, want ErrUnknown", err)
		}
		if f.heads["head-0"].Calls() != calls {
			t.Error("an invalid request was sent")
		}
	})
}

// The error is shown in the status of the gang.
func TestAnswerTooLarge(t *testing.T) {
	run(t, 1, Options{Timeout: time.Minute}, func(t *testing.T, f *testHeads) {
		large := &autoscalerpb.ClusterResourceState{}
		for range maxMessages {
			large.PendingResourceRequests = append(large.PendingResourceRequests,
				&autoscalerpb.ResourceRequestByCount{})
		}
		f.heads["head-0"].Answer(large)
		time.Sleep(5 * time.Second) // until the next poll
		if got := Explain(f.last(t, "head-0").Err); got != ErrAnswerTooLarge.Error() {
			t.Errorf("got %q (%v)", got, f.last(t, "head-0").Err)
		}
	})
}

// A poll that panics counts as a failed one, and gives its worker back for the other heads.
func TestPanicInPoll(t *testing.T) {
	run(t, 2, Options{Workers: 1}, func(t *testing.T, f *testHeads) {
		broken := NewToken(func(context.Context) (string, error) { panic("broken") })
		f.poller.Watch([]Target{{UID: "head-0", Address: "head-0", Token: broken}, {UID: "head-1", Address: "head-1"}})
		time.Sleep(time.Minute)
		if s := f.last(t, "head-0"); s.Err == nil || s.Failed.IsZero() {
			t.Errorf("the head whose poll panics has the status %+v", s)
		}
		if s := f.last(t, "head-1"); !s.Fresh(time.Now(), FreshWithin) {
			t.Errorf("the other head has the status %+v", s)
		}
	})
}

func TestPanicAfterPoll(t *testing.T) {
	run(t, 1, Options{Changed: func(string) { panic("broken") }}, func(t *testing.T, f *testHeads) {
		time.Sleep(time.Minute)
		if s := f.last(t, "head-0"); !s.Fresh(time.Now(), FreshWithin) {
			t.Errorf("the head is no longer polled: %+v", s)
		}
	})
}
