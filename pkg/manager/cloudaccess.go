package manager

import (
	"encoding/json"
	"net/http"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// AWSAccessPath is where the manager checks its AWS permissions for `capmgr doctor`.
const AWSAccessPath = "/doctor/aws"

// serveAWSAccess checks the manager's AWS permissions. It only answers users who may create pods in capmgr's namespace, because
// they could use the manager's role anyway.
func (u *uiServer) serveAWSAccess(w http.ResponseWriter, r *http.Request) {
	namespace := u.config.LeaderElection.Namespace
	viewer, err := u.viewer(r, nil)
	if err != nil || !viewer.May(overview.Permission{Verb: "create", Resource: "pods", Namespace: namespace}) {
		http.Error(w, "this check needs the permission to create pods in namespace "+namespace, http.StatusForbidden)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(u.checkCloudAccess(r.Context())); err != nil {
		u.Log.V(1).Info("Failed to send the check of AWS permissions", "err", err)
	}
}
