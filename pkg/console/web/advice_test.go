package web

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestNoSimulationOutlivesTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, ended := 0, 0
		s := &Server{Advise: func(ctx context.Context, _ overview.Input, _ snapshot.GangID) ([]overview.Change, error) {
			began++
			<-ctx.Done()
			ended++
			return nil, nil
		}}
		s.changesFor(overview.Input{}, "before")
		s.Close()
		s.changesFor(overview.Input{}, "after")
		synctest.Wait()
		if began != 1 || ended != 1 {
			t.Errorf("%d simulations have begun and %d have ended, want one of each", began, ended)
		}
	})
}
