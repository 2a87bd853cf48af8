package execute

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// RenewDeadline is how long a leader keeps working without renewing its Lease. Other replicas wait 15 seconds before they take over.
const RenewDeadline = 10 * time.Second

var errNotLeader = errors.New("this process is not the leader, or was paused for longer than its Lease lasts")

// LeaderLease is the Lease that is used for leader election. It also decides whether this process may still change anything.
//
// client-go alone cannot guarantee that. When a leader was paused, client-go starts the RenewDeadline only once the process
// continues, so the process would keep writing although another replica may have taken over.
type LeaderLease struct {
	resourcelock.Interface

	// renewed is when the last successful renewal was sent. It is nil if this process was never the leader.
	renewed atomic.Pointer[time.Time]
}

// NewLeaderLease returns the configured Lease, with a unique identity for this process.
func NewLeaderLease(rc *rest.Config, config v1alpha1.LeaderElection) (*LeaderLease, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("get the identity for leader election: %w", err)
	}
	lock, err := resourcelock.NewFromKubeconfig(resourcelock.LeasesResourceLock, config.Namespace, config.Name,
		resourcelock.ResourceLockConfig{Identity: host + "_" + string(uuid.NewUUID())}, rc, RenewDeadline)
	if err != nil {
		return nil, fmt.Errorf("set up leader election: %w", err)
	}
	return &LeaderLease{Interface: lock}, nil
}

// Create creates the Lease for this process.
func (l *LeaderLease) Create(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	sent := time.Now()
	err := l.Interface.Create(ctx, r)
	if err == nil {
		l.renewed.Store(&sent)
	}
	return err
}

// Update renews or releases the Lease.
func (l *LeaderLease) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	sent := time.Now()
	released := r.HolderIdentity == ""
	if released && !l.held() {
		return errNotLeader // Otherwise client-go would release the Lease of the next leader.
	}
	err := l.Interface.Update(ctx, r)
	if err == nil && !released {
		l.renewed.Store(&sent)
	}
	return err
}

// held reports whether the Lease was renewed so recently that no other process can be the leader.
func (l *LeaderLease) held() bool {
	renewed := l.renewed.Load()
	if renewed == nil {
		return false
	}
	now := time.Now()
	// Both clocks are checked, because the monotonic clock stops while a machine is suspended. Round(0) selects the wall clock.
	return now.Sub(*renewed) < RenewDeadline && now.Round(0).Sub(renewed.Round(0)) < RenewDeadline
}

// Restrict returns a client configuration that changes objects only while this process is the leader.
func (l *LeaderLease) Restrict(rc *rest.Config) *rest.Config {
	rc = rest.CopyConfig(rc)
	rc.Wrap(func(next http.RoundTripper) http.RoundTripper { return leaderTransport{next, l} })
	return rc
}

// Check returns an error unless this process is the leader.
func (l *LeaderLease) Check() error {
	if !l.held() {
		return errNotLeader
	}
	return nil
}

type leaderTransport struct {
	http.RoundTripper
	lease *LeaderLease
}

// RoundTrip sends a request, but refuses one that changes anything unless this process is the leader.
func (t leaderTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	changesNothing := r.Method == http.MethodGet || r.URL.Query().Get("dryRun") == metav1.DryRunAll
	if changesNothing || t.lease.held() {
		return t.RoundTripper.RoundTrip(r)
	}
	if r.Body != nil {
		_ = r.Body.Close() // Every RoundTripper has to close the body.
	}
	return nil, errNotLeader
}
