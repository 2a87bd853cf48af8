package manager

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestAutoscalerIsFoundAndRemembered(t *testing.T) {
	const nodePools, configMaps, outage = "/apis/karpenter.sh/v1/nodepools", "/api/v1/configmaps", "outage"
	var existing atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case existing.Load() == outage:
			w.WriteHeader(http.StatusInternalServerError)
		case existing.Load() == r.URL.Path:
			w.Write([]byte(`{"apiVersion": "v1", "kind": "ObjectList", "items": [{"metadata": {"name": "a"}}]}`))
		case r.URL.Path == configMaps:
			w.Write([]byte(`{"apiVersion": "v1", "kind": "ConfigMapList", "items": []}`))
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer server.Close()
	cache := state.New(&v1alpha1.Config{})
	finder, err := newAutoscalerFinder(&rest.Config{Host: server.URL, QPS: -1}, cache)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for _, step := range []struct {
		name           string
		after          time.Duration
		existing, want string
	}{
		{"there is none", 0, "", ""},
		{"Cluster Autoscaler runs", time.Minute, configMaps, "Cluster Autoscaler"},
		{"it restarts", time.Minute, "", "Cluster Autoscaler"},
		{"the API server fails", time.Hour, outage, "Cluster Autoscaler"},
		{"it was uninstalled", time.Minute, "", ""},
		{"a NodePool is created", time.Minute, nodePools, "Karpenter"},
	} {
		existing.Store(step.existing)
		now = now.Add(step.after)
		err := finder.look(t.Context(), now)
		if got := cache.Autoscaler(); got != step.want || (err != nil) != (step.existing == outage) {
			t.Errorf("%s: got %q and the error %v, want %q", step.name, got, err, step.want)
		}
	}

	disabled := state.New(&v1alpha1.Config{ExternalAutoscaler: v1alpha1.AutoscalerDisabled})
	if err := findAutoscaler(t.Context(), &rest.Config{Host: server.URL}, disabled); err != nil || disabled.Autoscaler() != "" {
		t.Errorf("with externalAutoscaler: Disabled, got %q and the error %v", disabled.Autoscaler(), err)
	}
}
