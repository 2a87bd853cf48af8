package localcluster

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// fieldManager is the field manager under which Apply writes.
const fieldManager = "capmgr-localcluster"

// Kubectl runs kubectl as the administrator and returns its standard output. If kubectl fails, the error includes its standard error. stdin
// may be nil.
func (c *Cluster) Kubectl(ctx context.Context, stdin io.Reader, args ...string) (stdout string, err error) {
	var out, problems bytes.Buffer
	all := append([]string{"--kubeconfig=" + c.Kubeconfig}, args...)
	// #nosec G204 -- the caller's arguments are the purpose
	cmd := exec.CommandContext(ctx, filepath.Join(c.bin, "kubectl"), all...)
	cmd.Env = baseEnv(c.Dir)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &out, &problems
	cmd.WaitDelay = time.Second // Otherwise, a stdin that never ends would block Run after kubectl has been killed.
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("run kubectl %s: %w: %s", strings.Join(args, " "),
			err, strings.TrimSpace(problems.String()))
	}
	return out.String(), nil
}

// Apply applies files or directories. It does so server-side, because KubeRay's CRDs are too large for client-side
// apply. If the files contain CRDs, it waits until the API server serves them.
func (c *Cluster) Apply(ctx context.Context, paths ...string) error {
	args := []string{"apply", "--server-side", "--field-manager=" + fieldManager}
	for _, path := range paths {
		args = append(args, "--filename="+path)
	}
	// kubectl may not find a kind whose CRD is new, because aggregated discovery lags behind.
	var applyErr error
	err := await(ctx, "the kinds to be served", func(ctx context.Context) error {
		_, applyErr = c.Kubectl(ctx, nil, args...)
		if applyErr != nil && strings.Contains(applyErr.Error(), "no matches for kind") {
			return applyErr
		}
		return nil
	})
	if err := cmp.Or(err, applyErr); err != nil {
		return err
	}

	options := crdOptions(paths...)
	if err := envtest.ReadCRDFiles(&options); err != nil {
		return fmt.Errorf("read the CRDs in %s: %w", paths, err)
	}
	if err := envtest.WaitForCRDs(c.Config, options.CRDs, options); err != nil {
		return fmt.Errorf("wait for the CRDs in %s: %w", paths, err)
	}
	return nil
}
