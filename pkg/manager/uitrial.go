package manager

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// try simulates what would happen if the sender of a request created some workloads. The result reveals as much about other
// workloads as really creating them would, so the sender needs the permission to create them.
func (u *uiServer) try(r *http.Request, manifests []byte) (*trial.Trial, error) {
	objects, err := manifest.DecodeWorkloads(bytes.NewReader(manifests), Scheme())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", web.ErrInvalid, err)
	}
	manifest.SetNamespace(objects, cmp.Or(r.FormValue("namespace"), "default"))
	if err := u.mayCreate(r, objects); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), trial.Timeout)
	defer cancel()
	t, err := u.snapshot().Try(ctx, u.config, objects)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", web.ErrInvalid, err)
	}
	return t, nil
}

// mayCreate returns an error unless the sender of a request may create all of the objects.
func (u *uiServer) mayCreate(r *http.Request, objects []runtime.Object) error {
	who, err := u.reviewer.sender(r)
	if err != nil {
		return err
	}
	refusal, err := u.access.Refusal(r.Context(), who, objects, kinds.BuiltIn().With(u.config.WorkloadKinds))
	if refusal != "" {
		return fmt.Errorf("%w: %s", web.ErrInvalid, refusal)
	}
	return err
}
