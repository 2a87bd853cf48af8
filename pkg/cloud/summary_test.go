package cloud_test

import (
	"fmt"
	"testing"

	"github.com/capmgr/capmgr/pkg/cloud"
)

type deniedError struct{}

func (deniedError) Error() string {
	return "https response error StatusCode: 403, api error AccessDenied: no"
}
func (deniedError) ErrorCode() string    { return "AccessDenied" }
func (deniedError) ErrorMessage() string { return "no" }

func TestSummary(t *testing.T) {
	for want, err := range map[string]error{
		"Try another zone":  &cloud.PartialLaunchError{Group: "g5", Asked: 1, Err: cloud.ErrInsufficientCapacity, Detail: "Try another zone"},
		"AccessDenied: no":  fmt.Errorf("describe groups: %w", deniedError{}),
		"the API is busy":   fmt.Errorf("create request: %w: the API is busy", cloud.ErrThrottled),
		"pod a was deleted": fmt.Errorf("pod a was deleted: %w", cloud.ErrStale),
	} {
		if got := cloud.Summary(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
