package gcs

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

// Target identifies a Ray head and says how to connect to it.
type Target struct {
	UID     string      // This is the UID of the RayCluster.
	Name    string      // Messages use it. It has the form "namespace/name".
	Address string      // This is the host:port of the GCS.
	Token   *Token      // It is nil if no token is required. Targets compare it by pointer.
	TLS     *tls.Config // Nil means plain text, which is Ray's default. Targets compare it by pointer.

	// Dashboard is the host:port of the dashboard. If it is empty, nothing is known about Ray Serve.
	Dashboard string
}

// Dialer opens connections.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// Client calls one head over one connection, which is opened with the first call.
type Client struct {
	target      Target
	timeout     time.Duration
	dial        Dialer
	conn        *grpc.ClientConn
	api         autoscalerpb.AutoscalerStateServiceClient
	lastDrivers atomic.Pointer[driversAnswer]
	lastActors  atomic.Pointer[actorsAnswer]
	lastServe   atomic.Pointer[serveAnswer]
	lastVersion atomic.Pointer[versionAnswer]
}

// passiveRetryInterval is the time between two calls to a passive head, which is about to be promoted.
const passiveRetryInterval = 200 * time.Millisecond

// NewClient returns a client whose calls take at most timeout.
func NewClient(t Target, dial Dialer, timeout time.Duration) (*Client, error) {
	secure := insecure.NewCredentials()
	if t.TLS != nil {
		secure = credentials.NewTLS(t.TLS)
	}
	// The dialer resolves names. HTTP proxies from the environment are not used, because the head is a pod in the same cluster.
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(secure),
		grpc.WithContextDialer(dial),
		grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageSize), grpc.ForceCodecV2(newLimitedCodec())),
	}
	if t.Token != nil {
		options = append(options, grpc.WithPerRPCCredentials(t.Token))
	}
	conn, err := grpc.NewClient("passthrough:///"+t.Address, options...)
	if err != nil {
		return nil, fmt.Errorf("connect to Ray head of %s at %s: %w", t.Name, t.Address, err)
	}
	return &Client{
		target:  t,
		timeout: timeout,
		dial:    dial,
		conn:    conn,
		api:     autoscalerpb.NewAutoscalerStateServiceClient(conn),
	}, nil
}

// Close closes the connection and cancels running calls.
func (c *Client) Close() error { return c.conn.Close() }

// Status returns the cluster's resource demand, the state of its nodes, and what runs on them.
func (c *Client) Status(ctx context.Context) (demand.State, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout) // All calls share one timeout.
	defer cancel()
	reply, err := call(ctx, c, c.api.GetClusterStatus, &autoscalerpb.GetClusterStatusRequest{})
	if err != nil {
		return demand.State{}, fmt.Errorf("get cluster status from Ray head of %s at %s: %w",
			c.target.Name, c.target.Address, err)
	}
	state := Read(reply)
	if len(state.Minimum) == 0 {
		state.Minimum, err = c.storedMinimum(ctx)
	}
	if err != nil {
		return demand.State{}, fmt.Errorf("get requested resources from Ray head of %s: %w", c.target.Name, err)
	}
	state.Drivers = c.drivers(ctx, state.HasWork())
	if size := state.Size(); size > maxStateSize {
		return demand.State{}, fmt.Errorf("get cluster status from Ray head of %s: %w",
			c.target.Name, ErrAnswerTooLarge)
	}
	state.Version = c.version(ctx, state.Session)
	actors := c.actors(ctx, &state)
	state.ActorsUnknown = actors.failed
	setWork(&state, placementGroupsByNode(reply), actors.actorSummary)
	setServe(&state, c.serve(ctx, &state))
	return state, nil
}

// call calls a method within the client's timeout. While the head is passive, it retries.
func call[Request, Reply any](ctx context.Context, c *Client,
	method func(context.Context, Request, ...grpc.CallOption) (Reply, error), in Request,
) (Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var passive error
	for {
		out, err := method(ctx, in)
		switch {
		case err == nil:
			return out, nil
		case Passive(err):
			passive = err
		case passive != nil && status.Code(err) == codes.DeadlineExceeded:
			return out, passive // This error is more informative than the timeout.
		case c.target.Token != nil && Denied(err):
			c.target.Token.rejected()
			return out, err
		default:
			return out, err
		}
		select {
		case <-ctx.Done():
			return out, passive
		case <-time.After(passiveRetryInterval):
		}
	}
}

// Passive reports whether a head rejected a call because it is not the leader, or not yet.
func Passive(err error) bool {
	s, ok := statusOf(err)
	return ok && (strings.Contains(s.Message(), "passive (read-only) mode") ||
		strings.Contains(s.Message(), "GcsPassive"))
}

// Denied reports whether a head rejected the token.
func Denied(err error) bool {
	s, _ := statusOf(err)
	return s.Code() == codes.Unauthenticated || s.Code() == codes.PermissionDenied
}

// Unsupported reports whether the Ray version of a head does not have the method.
func Unsupported(err error) bool {
	s, _ := statusOf(err)
	return s.Code() == codes.Unimplemented
}

func statusOf(err error) (*status.Status, bool) {
	var s interface{ GRPCStatus() *status.Status }
	if !errors.As(err, &s) {
		return nil, false
	}
	return s.GRPCStatus(), true
}
