package localcluster

import (
	"context"
	"path/filepath"
)

// KubeRay configures how the KubeRay operator is started.
type KubeRay struct {
	// Version selects an older operator that tools/build.sh also builds, such as "1.6". If it is empty, the newest one is used.
	Version string
	// BatchScheduler is the scheduler integration to use, such as "kai-scheduler". It may be empty.
	BatchScheduler string
	// Dashboards is the URL of an HTTP proxy that answers in place of Ray's dashboards. If it is empty, the operator reaches the dashboards
	// through the API server.
	Dashboards string
	// FeatureGates lists the feature gates to enable, such as "RayCronJob".
	FeatureGates []string
	// Env is added to the operator's environment.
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
				// Requests to the API server bypass the proxy, because they go to a loopback address.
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
