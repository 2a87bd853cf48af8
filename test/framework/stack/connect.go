package stack

import (
	"errors"
	"path/filepath"

	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// Connect returns a Stack for a kind cluster that was set up from deploy/kind and already runs a manager. dir must contain its kubeconfig.
func Connect(dir string) (*Stack, error) {
	bin, share, err := localcluster.Output()
	if err != nil && !errors.Is(err, localcluster.ErrNotBuilt) { // kind has its own control plane.
		return nil, err
	}
	s := &Stack{bin: bin, share: share, Root: filepath.Dir(filepath.Dir(bin))}
	if s.Cluster, err = localcluster.Connect(dir, bin); err != nil {
		return nil, err
	}
	if err := s.connect(); err != nil {
		return nil, err
	}
	s.AWS = fakeaws.NewAdmin(s.serviceURL("aws:4566"))
	s.AWS.HTTP, err = rest.HTTPClientFor(s.Config)
	return s, err
}

// Dashboards returns a client for the dashboards of the Ray heads. It works only for a Stack from Connect.
func (s *Stack) Dashboards() fakedashboard.Client {
	return fakedashboard.Client{URL: s.serviceURL("ray-dashboards:8265"), HTTP: s.AWS.HTTP}
}

// serviceURL returns the URL at which the API server proxies a Service from deploy/kind.
func (s *Stack) serviceURL(service string) string {
	return s.Config.Host + "/api/v1/namespaces/capmgr-system/services/" + service + "/proxy"
}
