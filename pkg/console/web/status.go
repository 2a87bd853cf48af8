package web

import (
	"encoding/json"
	"net/http"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// serveStatus serves the full status of a workload to capmgr explain. It includes names that the sender may see but that are
// hidden in the status on the workload.
func (s *Server) serveStatus(w http.ResponseWriter, r *http.Request) {
	last, v, err := s.readFor(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	workload := message.Object{Namespace: r.PathValue("namespace"), Kind: r.PathValue("kind"), Name: r.PathValue("name")}
	status := overview.FullerStatus(last.input, v, workload)
	if status == nil {
		s.fail(w, r, errNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	err = json.NewEncoder(w).Encode(plan.Annotations{Status: status.Text(), Details: status.Details.Text()})
	if err != nil {
		s.Log.V(1).Info("Failed to send a status", "err", err.Error())
	}
}
