package manager

import (
	"slices"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/external"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

// Scheme returns the scheme with every kind that capmgr reads or writes.
var Scheme = sync.OnceValue(func() *runtime.Scheme {
	return kube.NewScheme(apiextensionsv1.AddToScheme)
})

// NewClient returns a client for all kinds. It does not cache.
func NewClient(rc *rest.Config) (client.Client, error) {
	return kube.NewClient(rc, Scheme())
}

// checkServer returns an error if the API server cannot be reached, or does not serve a kind that the configuration requires.
func checkServer(rc *rest.Config, config *v1alpha1.Config) error {
	required := []kube.Requirement{{Kind: v1alpha1.GroupVersion.WithKind("GPUNode"), Remedy: "apply deploy/chart/crds"}}
	if slices.ContainsFunc(config.NodeGroups,
		func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderProvisioningRequest }) {
		required = append(required, kube.Requirement{
			Kind: external.ProvisioningRequestKind,
			Remedy: "apply Cluster Autoscaler's CRD, " +
				"and run Cluster Autoscaler 1.31 or newer with --enable-provisioning-requests",
		})
	}
	if slices.ContainsFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderKarpenter }) {
		required = append(required, kube.Requirement{Kind: karpenter.NodeClaimKind, Remedy: "install Karpenter 1.0 or newer"})
	}
	return kube.CheckServer(rc, required...)
}
