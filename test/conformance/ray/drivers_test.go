package ray

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// Ray calls a node idle while a driver runs on it. Only the list of jobs shows the driver.
func TestDrivers(t *testing.T) {
	const token = "a-third-token-of-more-than-thirty-two-characters"
	ray := startHead(t, "RAY_AUTH_MODE=token", "RAY_AUTH_TOKEN="+token)
	current := func() demand.State { // A client that has asked before may reuse the answer.
		head := ray.client(t, token)
		defer head.Close()
		return status(t, head)
	}

	defer ray.run(t, "internal.py")()
	if diff := cmp.Diff(demand.Drivers{Use: snapshot.NotInUse}, current().Drivers); diff != "" {
		t.Errorf("with an internal driver (-want +got):\n%s", diff)
	}

	stop := sync.OnceFunc(ray.run(t, "driver.py"))
	defer stop()
	within(t, "an idle head with a driver", func() string {
		s := current()
		head := node(t, s, "head-pod")
		return cmp.Diff(demand.Idle, head.Status) + cmp.Diff(demand.Drivers{Use: snapshot.InUse, Nodes: []string{head.ID}}, s.Drivers)
	})

	stopped := time.Now().Truncate(time.Millisecond)
	stop()
	within(t, "the end of the driver", func() string {
		if d := current().Drivers; d.Use != snapshot.NotInUse || len(d.Nodes) > 0 || d.LastEnded.Before(stopped) {
			return fmt.Sprintf("%+v", d)
		}
		return ""
	})
}
