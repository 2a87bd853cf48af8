package execute

import (
	"context"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// cloudAccess gives the parts of the executor access to the providers of the node groups.
type cloudAccess struct {
	providers map[v1alpha1.Provider]cloud.Provider
	refresh   func(context.Context) error
	log       logr.Logger
}

// observe reads the node groups into the cache, so that the next snapshot contains a change that was just made. If that
// fails, the next regular poll reads them.
func (c *cloudAccess) observe(ctx context.Context) {
	if err := c.refresh(ctx); err != nil && ctx.Err() == nil {
		c.log.Error(err, "Failed to list node groups")
	}
}
