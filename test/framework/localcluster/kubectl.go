package localcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// fieldManager owns what Apply writes.
const fieldManager = "capmgr-localcluster"

// Kubectl runs kubectl as the administrator and returns its standard output;
// the error carries its standard error. Argument stdin may be nil.
func (c *Cluster) Kubectl(ctx context.Context, stdin io.Reader, args ...string) (stdout string, err error) {
	var out, problems bytes.Buffer
	all := append([]string{"--kubeconfig=" + c.Kubeconfig}, args...)
	// #nosec G204 -- the caller's arguments are the purpose
	cmd := exec.CommandContext(ctx, filepath.Join(c.bin, "kubectl"), all...)
	cmd.Env = baseEnv(c.Dir)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &out, &problems
	cmd.WaitDelay = time.Second // a reader that never ends must not hold a killed kubectl
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("run kubectl %s: %w: %s", strings.Join(args, " "),
			err, strings.TrimSpace(problems.String()))
	}
	return out.String(), nil
}

// Apply applies files or directories server-side, because KubeRay's CRDs are too large for client-side apply. It waits
// until the API server serves the CRDs.
func (c *Cluster) Apply(ctx context.Context, paths ...string) error {
	_, err := c.apply(ctx, paths...)
	return err
}

// apply returns the names of the CRDs that it applied.
func (c *Cluster) apply(ctx context.Context, paths ...string) (crds []string, err error) {
	args := []string{"apply", "--server-side", "--field-manager=" + fieldManager, "--output=name"}
	for _, path := range paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return nil, fmt.Errorf("resolve %s: %w", path, err)
		}
		args = append(args, "--filename="+absolute)
	}
	names, err := c.applyServed(ctx, args)
	if err != nil {
		return nil, err
	}
	for _, name := range strings.Fields(names) {
		if crd, ok := strings.CutPrefix(name, "customresourcedefinition.apiextensions.k8s.io/"); ok {
			crds = append(crds, crd)
		}
	}
	return crds, c.waitForCRDs(ctx, crds)
}

// applyServed retries while a kind is unknown, because discovery lags behind new CRDs.
func (c *Cluster) applyServed(ctx context.Context, args []string) (names string, err error) {
	var final error
	err = await(ctx, "the kinds to be served", func(ctx context.Context) error {
		names, final = c.Kubectl(ctx, nil, args...)
		if final != nil && strings.Contains(final.Error(), "no matches for kind") {
			return final
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return names, final
}

// waitForCRDs waits until the API server serves the CRDs. It asks the API server itself, because starting kubectl for
// each attempt takes longer than an attempt may take on a busy machine.
func (c *Cluster) waitForCRDs(ctx context.Context, crds []string) error {
	return await(ctx, "CRDs to be established", func(ctx context.Context) error {
		for _, crd := range crds {
			if err := c.checkEstablished(ctx, crd); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *Cluster) checkEstablished(ctx context.Context, name string) error {
	data, err := c.client.CoreV1().RESTClient().Get().
		AbsPath("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", name).DoRaw(ctx)
	if err != nil {
		return fmt.Errorf("get CRD %s: %w", name, err)
	}
	var crd struct {
		Status struct {
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	if err := json.Unmarshal(data, &crd); err != nil {
		return fmt.Errorf("decode CRD %s: %w", name, err)
	}
	if !meta.IsStatusConditionTrue(crd.Status.Conditions, "Established") {
		return fmt.Errorf("CRD %s is not established", name)
	}
	return nil
}
