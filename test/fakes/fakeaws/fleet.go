package fakeaws

import "net/http"

// dryRun answers dry runs, by which clients find out whether they may launch instances.
func dryRun(_ *state, p params) (answer, error) {
	if p["DryRun"] != "true" {
		return answer{}, refuse("UnsupportedOperation", "Only dry runs are supported")
	}
	return answer{}, &apiError{
		http.StatusPreconditionFailed, "DryRunOperation", "Request would have succeeded, but DryRun flag is set.",
	}
}
