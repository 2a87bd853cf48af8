package manager

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// AWSAccessPath is where the manager checks its AWS permissions for `capmgr doctor`.
const AWSAccessPath = "/doctor/aws"

// VersionPath is where the manager tells `capmgr doctor` its version.
const VersionPath = "/doctor/version"

// forDoctor serves the result of a check. It only answers users who may create pods in capmgr's namespace, because
// they could use the manager's role anyway.
func (u *uiServer) forDoctor(check func(context.Context) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		namespace := u.config.LeaderElection.Namespace
		viewer, err := u.viewer(r, nil)
		if err != nil || !viewer.May(overview.Permission{Verb: "create", Resource: "pods", Namespace: namespace}) {
			http.Error(w, "this check needs the permission to create pods in namespace "+namespace, http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(check(r.Context())); err != nil {
			u.Log.V(1).Info("Failed to send the result of a check", "path", r.URL.Path, "err", err)
		}
	}
}
