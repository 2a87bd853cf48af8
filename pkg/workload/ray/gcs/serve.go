package gcs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// Only the dashboard knows whether a replica of Ray Serve has loaded its model. Its actor is alive before that. Its pod is ready too,
// because the proxy there can pass requests on to other replicas, and a RayService stays healthy while replicas migrate.

const (
	servePath = "/api/serve/applications/"
	// serveInterval is the time between two queries of a dashboard.
	serveInterval = 10 * time.Second
	// maxServeAnswerSize is in bytes. It is enough for several thousand replicas.
	maxServeAnswerSize = 4 << 20
	// defaultShutdownTime is the default of graceful_shutdown_timeout_s, and maxShutdownTime is the most that is believed.
	defaultShutdownTime, maxShutdownTime = 20 * time.Second, 24 * time.Hour
)

// serveDetails is a part of ServeInstanceDetails in ray/serve/schema.py.
type serveDetails struct {
	Applications map[string]struct {
		Deployments map[string]deployment `json:"deployments"`
	} `json:"applications"`
}

type deployment struct {
	Target int `json:"target_num_replicas"`
	Config struct {
		ShutdownSeconds float64 `json:"graceful_shutdown_timeout_s"`
	} `json:"deployment_config"`
	Replicas []struct {
		Node  string `json:"node_id"`
		State string `json:"state"`
	} `json:"replicas"`
}

// serveAnswer is the result of a query of the dashboard. If the query has failed, it has the deployments of the last one that succeeded.
type serveAnswer struct {
	deployments []deployment
	failed      bool
	reusedUntil time.Time
}

// serve returns what is known about the deployments of Ray Serve. The dashboard is asked only in clusters whose workers are used by Serve.
func (c *Client) serve(ctx context.Context, state *demand.State) *serveAnswer {
	usesServe := state.PendingWork.Serves || slices.ContainsFunc(state.Nodes, func(n demand.Node) bool { return n.Work.Serves })
	if !usesServe || c.target.Dashboard == "" {
		return &serveAnswer{}
	}
	last := cmp.Or(c.lastServe.Load(), &serveAnswer{})
	if time.Now().Before(last.reusedUntil) {
		return last
	}
	deployments, err := c.listDeployments(ctx)
	if err != nil {
		deployments = last.deployments
	}
	answer := &serveAnswer{deployments: deployments, failed: err != nil, reusedUntil: time.Now().Add(serveInterval)}
	c.lastServe.Store(answer)
	return answer
}

func (c *Client) listDeployments(ctx context.Context) (deployments []deployment, err error) {
	body, err := c.getFromDashboard(ctx, servePath)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	var details serveDetails
	if err := json.NewDecoder(io.LimitReader(body, maxServeAnswerSize)).Decode(&details); err != nil {
		return nil, err
	}
	size := 0
	for _, application := range details.Applications {
		for _, d := range application.Deployments {
			deployments, size = append(deployments, d), size+1+len(d.Replicas)
		}
	}
	if size > maxStateSize {
		return nil, ErrAnswerTooLarge
	}
	return deployments, nil
}

// getFromDashboard follows no redirects and connects only to the head, because a tenant controls both the port and the response.
func (c *Client) getFromDashboard(ctx context.Context, path string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.target.Dashboard+path, nil)
	if err != nil {
		return nil, err
	}
	// The dashboard has no TLS, so it does not get a token that is otherwise sent encrypted.
	if c.target.Token != nil && c.target.TLS == nil {
		headers, err := c.target.Token.GetRequestMetadata(ctx)
		if err != nil {
			return nil, err
		}
		for name, value := range headers {
			request.Header.Set(name, value)
		}
	}
	transport := &http.Transport{
		DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10,
		// The transport's own context would let a connection attempt outlive the request.
		DialContext: func(context.Context, string, string) (net.Conn, error) { return c.dial(ctx, c.target.Dashboard) },
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("get %s: status %d", path, response.StatusCode)
	}
	return response.Body, nil
}

// setServe compares the deployments with the nodes, whose states are more recent. It needs the units of the workers.
func setServe(state *demand.State, answer *serveAnswer) {
	if len(answer.deployments) == 0 {
		return
	}
	unitOf := map[string]string{} // It has only the nodes that stay.
	for _, n := range state.Nodes {
		if n.Status != demand.Draining {
			unitOf[n.ID] = cmp.Or(n.Work.Unit, n.ID)
		}
	}
	state.Serve = demand.Serve{Known: true, Complete: !answer.failed}
	indispensable := sets.New[string]()
	for _, d := range answer.deployments {
		running, units := 0, sets.New[string]()
		for _, r := range d.Replicas {
			if unit, stays := unitOf[r.Node]; stays && r.State == "RUNNING" {
				running++
				units.Insert(unit)
			}
		}
		if len(units) == 1 {
			indispensable.Insert(units.UnsortedList()...)
		}
		shutdown := time.Duration(min(max(0, d.Config.ShutdownSeconds), maxShutdownTime.Seconds()) * float64(time.Second))
		state.Serve.ShutdownTime = max(state.Serve.ShutdownTime, cmp.Or(shutdown, defaultShutdownTime))
		state.Serve.Complete = state.Serve.Complete && running >= d.Target
	}
	for k := range state.Nodes {
		n := &state.Nodes[k]
		n.Work.HasLastReplica = n.Group != ray.HeadGroup && indispensable.Has(unitOf[n.ID])
	}
}
