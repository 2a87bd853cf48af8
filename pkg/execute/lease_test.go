package execute

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// lastWrite is a lock that keeps the last record.
type lastWrite struct {
	resourcelock.Interface
	record resourcelock.LeaderElectionRecord
}

func (l *lastWrite) Update(_ context.Context, r resourcelock.LeaderElectionRecord) error {
	l.record = r
	return nil
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Only the leader may change anything. After a pause, it must renew its Lease first.
func TestLeaderLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		lock := &lastWrite{}
		lease := &LeaderLease{Interface: lock}
		transport := leaderTransport{
			roundTripper(func(*http.Request) (*http.Response, error) { return &http.Response{}, nil }), lease,
		}
		send := func(method, query string) error {
			r, err := http.NewRequestWithContext(ctx, method, "https://example.com/"+query, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			response, err := transport.RoundTrip(r)
			if err == nil && response.Body != nil {
				err = response.Body.Close()
			}
			return err
		}
		check := func(when string, allowed bool) {
			t.Helper()
			if err := errors.Join(send(http.MethodGet, ""), send(http.MethodPatch, "?dryRun=All")); err != nil {
				t.Errorf("%s: GET and dry run: %v", when, err)
			}
			for what, err := range map[string]error{"PATCH": send(http.MethodPatch, ""), "Check": lease.Check()} {
				if allowed != (err == nil) || !allowed && !errors.Is(err, errNotLeader) {
					t.Errorf("%s: %s: got error %v, want allowed %v", when, what, err, allowed)
				}
			}
		}
		renew := func(holder string) error {
			return lease.Update(ctx, resourcelock.LeaderElectionRecord{HolderIdentity: holder})
		}
		check("before it is the leader", false)
		if err := renew("me"); err != nil {
			t.Fatal(err)
		}
		check("as the leader", true)
		time.Sleep(RenewDeadline)
		check("after a pause", false)
		if err := renew(""); !errors.Is(err, errNotLeader) || lock.record.HolderIdentity != "me" {
			t.Errorf("after a pause, it released the Lease of the next leader: %v, %+v", err, lock.record)
		}
		if err := renew("me"); err != nil {
			t.Fatal(err)
		}
		check("after it has renewed the Lease", true)
		if err := renew(""); err != nil || lock.record.HolderIdentity != "" {
			t.Errorf("the leader did not release the Lease: %v, %+v", err, lock.record)
		}
	})
}
