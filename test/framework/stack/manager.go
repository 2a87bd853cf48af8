package stack

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"github.com/capmgr/capmgr/deploy"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// AccessKey is the ID of the key with which the manager calls the fake AWS.
const AccessKey = "AKIAFAKE"

// Environment returns the environment of the manager, with credentials for the fake AWS.
func (s *Stack) Environment() []string {
	env := []string{
		"AWS_ENDPOINT_URL=" + s.awsURL, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=fake", "AWS_EC2_METADATA_DISABLED=true",
		"KUBECONFIG=" + s.account,
	}
	if s.proxy != "" {
		env = append(env, "ALL_PROXY="+s.proxy)
	}
	return env
}

// Image is the image of capmgr in its manifests. An admission policy allows only this one.
var Image = string(regexp.MustCompile(`--image=(\S+)`).FindSubmatch(deploy.Manifests)[1])

// Manager is a running `capmgr run`.
type Manager struct {
	*localcluster.Process
	Metrics string // Metrics is the address of the metrics endpoint.
	UI      string // UI is the address that serves /ui.
	probe   string // probe is the address of the health checks.
}

// StartManager runs `capmgr run` with its service account, and waits until it is ready.
func (s *Stack) StartManager(ctx context.Context) error {
	m, err := s.LaunchManager(ctx, ManagerProcess)
	if err != nil {
		return err
	}
	return m.AwaitReady(ctx)
}

// NewToken requests a new token for capmgr's service account, which managers that are started after this call will use. The audit log can
// tell managers apart if they have different tokens, as real pods do.
func (s *Stack) NewToken(ctx context.Context) (err error) {
	s.account, err = s.ServiceAccountKubeconfig(ctx, "capmgr-system", "capmgr")
	return err
}

// LaunchManager starts `capmgr run` without waiting. The name must be unique among the running managers.
func (s *Stack) LaunchManager(ctx context.Context, name string) (*Manager, error) {
	port, err := localcluster.FreePort()
	if err != nil {
		return nil, err
	}
	address := localAddress(port)
	m, err := s.LaunchProgram(ctx, name, filepath.Join(s.bin, "capmgr"), "--ui-bind-address="+address, "--image="+Image)
	if err != nil {
		return nil, err
	}
	m.UI = address
	return m, nil
}

// LaunchProgram is like LaunchManager, but runs another build of capmgr with additional arguments.
func (s *Stack) LaunchProgram(ctx context.Context, name, path string, args ...string) (*Manager, error) {
	var addresses [2]string
	for k := range addresses {
		port, err := localcluster.FreePort()
		if err != nil {
			return nil, err
		}
		addresses[k] = localAddress(port)
	}
	metrics, probe := addresses[0], addresses[1]
	p, err := s.StartProcess(ctx, localcluster.ProcessSpec{
		Name: name, Path: path, Env: s.Environment(),
		Args: append([]string{
			"run", "--config=" + s.config, "--metrics-bind-address=" + metrics,
			"--health-probe-bind-address=" + probe, "-v=1",
		}, args...),
	})
	if err != nil {
		return nil, err
	}
	return &Manager{Process: p, Metrics: metrics, probe: probe}, nil
}

// AwaitReady waits until the manager is ready. It fails if the manager exits.
func (m *Manager) AwaitReady(ctx context.Context) error {
	return poll(ctx, m.Name+" to be ready", func(ctx context.Context) (bool, error) {
		select {
		case <-m.Done():
			return false, m.Ended()
		default:
		}
		return answersReady(ctx, m.probe), nil
	})
}

// answersReady reports whether a manager passes its readiness probe.
func answersReady(ctx context.Context, address string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// Capmgr runs a subcommand as administrator, and returns its output and exit status.
func (s *Stack) Capmgr(ctx context.Context, args ...string) (stdout, stderr string, status int, err error) {
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, "capmgr"), args...) //nolint:gosec // our own binary
	cmd.Env = s.AdminEnvironment()
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err = cmd.Run()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return out.String(), errOut.String(), exit.ExitCode(), nil
	}
	return out.String(), errOut.String(), 0, err
}

// AdminEnvironment returns the environment for the commands of an administrator: the built programs, the kubeconfig,
// and credentials for the fake AWS.
func (s *Stack) AdminEnvironment() []string {
	return append(os.Environ(),
		append(s.Environment(), "KUBECONFIG="+s.Kubeconfig, "PATH="+s.bin+":"+os.Getenv("PATH"))...)
}

// ConfigPath returns the path of the configuration file of the manager.
func (s *Stack) ConfigPath() string { return s.config }

// SamplePath returns the path of a sample manifest of KubeRay.
func (s *Stack) SamplePath(name string) string {
	return filepath.Join(s.share, "kuberay", "samples", name)
}
