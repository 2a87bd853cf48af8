package gcs

import (
	"context"
	"encoding/json"

	"google.golang.org/grpc"

	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

// Unless the head runs version 2 of Ray's autoscaler, request_resources writes a JSON list of bundles into its
// key-value store.
const (
	getValueMethod = "/ray.rpc.InternalKVGcsService/InternalKVGet"
	minimumKey     = "autoscaler_resource_request"
	// maxMinimumSize is enough for request_resources(num_cpus=150_000), which writes a bundle for each CPU.
	maxMinimumSize = 2 << 20
)

// storedMinimum returns the minimum in the key-value store of the head.
func (c *Client) storedMinimum(ctx context.Context) ([]demand.Request, error) {
	reply, err := call(ctx, c, c.getValue, &autoscalerpb.InternalKVGetRequest{Key: []byte(minimumKey)})
	if err != nil {
		return nil, err
	}
	return readStoredMinimum(reply.GetValue())
}

func (c *Client) getValue(
	ctx context.Context, in *autoscalerpb.InternalKVGetRequest, options ...grpc.CallOption,
) (*autoscalerpb.InternalKVGetReply, error) {
	reply := &autoscalerpb.InternalKVGetReply{}
	return reply, c.conn.Invoke(ctx, getValueMethod, in, reply, options...)
}

// readStoredMinimum ignores what is not a list of bundles, as Ray's autoscaler does.
func readStoredMinimum(value []byte) ([]demand.Request, error) {
	if len(value) > maxMinimumSize {
		return nil, ErrAnswerTooLarge
	}
	counts := countElements(value)
	if len(counts) > maxStateSize {
		return nil, ErrAnswerTooLarge
	}
	var requests []*autoscalerpb.ResourceRequestByCount
	for text, count := range counts {
		request := &autoscalerpb.ResourceRequest{}
		if json.Unmarshal([]byte(text), &request.ResourcesBundle) == nil {
			requests = append(requests, &autoscalerpb.ResourceRequestByCount{Request: request, Count: count})
		}
	}
	return readMinimum(requests), nil
}

// countElements counts the equal elements of a JSON list, so that each is decoded once.
func countElements(list []byte) map[string]int64 {
	var elements []json.RawMessage
	if json.Unmarshal(list, &elements) != nil {
		return nil
	}
	counts := map[string]int64{}
	for _, e := range elements {
		counts[string(e)]++
	}
	return counts
}

// readMinimum omits bundles without resources, which would keep a node for nothing.
func readMinimum(in []*autoscalerpb.ResourceRequestByCount) (minimum []demand.Request) {
	for _, r := range readRequests(in) {
		if !r.Shape.IsZero() || r.Shape.Accelerator != "" || len(r.Shape.Custom) > 0 {
			minimum = append(minimum, r)
		}
	}
	return minimum
}
