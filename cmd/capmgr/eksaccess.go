package main

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/console/overview"
)

// awsAccessPath is where the manager checks its AWS permissions for `capmgr doctor`.
const awsAccessPath = "/doctor/aws"

// serveAWSAccess answers only users who may create pods in the namespace of capmgr, and so could use its role anyway.
func (u *uiServer) serveAWSAccess(w http.ResponseWriter, r *http.Request) {
	namespace := u.config.LeaderElection.Namespace
	viewer, err := u.viewer(r, nil)
	if err != nil || !viewer.May(overview.Permission{Verb: "create", Resource: "pods", Namespace: namespace}) {
		http.Error(w, "this check needs the permission to create pods in namespace "+namespace, http.StatusForbidden)
		return
	}
	d := doctor.Doctor{Config: u.config, InspectGroups: groupInspector(u.config)}
	if u.config.AWS.InterruptionQueue != "" {
		d.FindQueue = func(ctx context.Context) error {
			provider, err := aws.New(ctx, awsOptions(u.config))
			if err == nil {
				_, err = provider.FindQueue(ctx)
			}
			return err
		}
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(d.CheckAccess(r.Context())); err != nil {
		u.Log.V(1).Info("Failed to send the check of AWS permissions", "err", err)
	}
}

// groupInspector reads Auto Scaling groups with a provider of its own, so that no answer comes from a cache.
func groupInspector(config *v1alpha1.Config) func(context.Context, []cloud.GroupConfig) ([]aws.GroupSettings, error) {
	return func(ctx context.Context, groups []cloud.GroupConfig) ([]aws.GroupSettings, error) {
		provider, err := aws.New(ctx, awsOptions(config))
		if err != nil {
			return nil, err
		}
		return provider.Inspect(ctx, groups)
	}
}
