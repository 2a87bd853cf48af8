package localcluster

import (
	"context"
	"path/filepath"
)

// KubeRay is how the operator is started.
type KubeRay struct {
	// Version is that of another operator than the newest, which tools/build.sh builds too: "1.6".
	Version string
	// BatchScheduler is the integration that it uses, such as "kai-scheduler"; "" for none.
	BatchScheduler string
	// Dashboards is the URL of an HTTP proxy that answers for Ray's dashboards. "": the operator
	// reaches them through the API server.
	Dashboards string
	// FeatureGates are enabled, such as "RayCronJob".
	FeatureGates []string
	// Env is added to its environment.
	Env []string
}

// CRDs returns the folder of the CRDs that belong to the operator, in Options.Share.
func (k KubeRay) CRDs(share string) string {
	return filepath.Join(share, k.versioned("kuberay"), "crds")
}

func (k KubeRay) versioned(name string) string {
	if k.Version == "" {
		return name
	}
	return name + "-" + k.Version
}

// StartKubeRay installs KubeRay's CRDs and starts its operator. CRDs that Options.CRDs already named
// (see KubeRay.CRDs) are not installed again.
func (c *Cluster) StartKubeRay(ctx context.Context, k KubeRay) error {
	if err := c.install(ctx, k.CRDs(c.share)); err != nil {
		return err
	}
	const name = "kuberay-operator"
	kubeconfig, err := c.identityKubeconfig(name)
	if err != nil {
		return err
	}
	c.progress("starting the KubeRay operator")
	_, err = c.startServer(ctx, server{
		name:  name,
		ports: 2,
		spec: func(ports []int) (ProcessSpec, error) {
			p := ProcessSpec{Path: filepath.Join(c.bin, k.versioned(name)), Env: k.Env, Args: []string{
				"--kubeconfig=" + kubeconfig,
				"--metrics-addr=" + address(ports[0]),
				"--health-probe-bind-address=" + address(ports[1]),
				"--enable-leader-election=false",
				"--batch-scheduler=" + k.BatchScheduler,
			}}
			p.Args = append(p.Args, enabled("--feature-gates", k.FeatureGates)...)
			if k.Dashboards != "" {
				// which the API server's loopback address does not use
				p.Env = append(p.Env, "HTTP_PROXY="+k.Dashboards)
				return p, nil
			}
			p.Args = append(p.Args, "--use-kubernetes-proxy")
			return p, nil
		},
		ready: func(ctx context.Context, ports []int) error {
			return healthy(ctx, "http://"+address(ports[1])+"/readyz")
		},
		needs: []*Process{c.Process(apiServer)},
	})
	return err
}
