package manager

import (
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestReady(t *testing.T) {
	c := &clusterState{cache: state.New(&v1alpha1.Config{})} // without node groups, it does not wait for a cloud
	if err := c.ready(nil); err == nil {
		t.Error("ready before the informers have synced")
	}
	c.synced.Store(true)
	if err := c.ready(nil); err != nil {
		t.Error(err)
	}
}
