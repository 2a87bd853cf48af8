package playground

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/cli/apiserver"
)

// addressDirectory returns the directory in which each of the user's playgrounds keeps a kubeconfig while it runs.
func addressDirectory() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the place for the address of the playground: %w", err)
	}
	return filepath.Join(dir, "capmgr", "playgrounds"), nil
}

// address says how to reach a playground.
type address struct {
	kubeconfig, hostPort string
}

// find returns the playground that was started last among those that answer. A file alone does not show that a playground
// runs, because one that is killed cannot remove it.
func find(ctx context.Context) (address, *rest.Config, error) {
	dir, err := addressDirectory()
	if err != nil {
		return address{}, nil, err
	}
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return address{}, nil, fmt.Errorf("read the addresses of the playgrounds: %w", err)
	}
	for _, file := range slices.Backward(files) { // The names are the times at which the playgrounds started.
		at := address{kubeconfig: filepath.Join(dir, file.Name())}
		if rc, err := apiserver.Config(at.kubeconfig); err == nil {
			if at.hostPort = strings.TrimPrefix(rc.Host, "https://"); at.answers(ctx, rc) {
				return at, rc, nil
			}
		}
	}
	return address{}, nil, fmt.Errorf("found no running playground in %s: start one in another terminal with capmgr playground", dir)
}

// answers reports whether the playground is listening. It checks the certificate, because another program may have the port by now.
func (at address) answers(ctx context.Context, rc *rest.Config) bool {
	config, err := rest.TLSConfigFor(rc)
	if err != nil {
		return false
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 5 * time.Second}, Config: config}
	connection, err := dialer.DialContext(ctx, "tcp", at.hostPort)
	if err == nil {
		_ = connection.Close()
	}
	return err == nil
}

// AddFlag adds --playground to a command. A command that can read snapshots then gets a snapshot of the playground.
// Any other command talks to the playground as it would to a manager.
func AddFlag(cmd *cobra.Command) {
	wanted, run := cmd.Flags().Bool("playground", false, "answer from the running capmgr playground"), cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*wanted {
			return run(cmd, args)
		}
		for _, other := range []string{"snapshot", "kubeconfig", "context", "server", "manager-address", "as"} {
			if cmd.Flags().Changed(other) {
				return fmt.Errorf("pass either --playground or --%s", other)
			}
		}
		at, rc, err := find(cmd.Context())
		if err != nil {
			return err
		}
		if cmd.Flag("snapshot") == nil { // A snapshot of a large cluster would take far longer than the command itself.
			if err := cmp.Or(download(cmd.Context(), rc, filesPath, io.Discard), at.connect(cmd)); err != nil {
				return err
			}
			return run(cmd, args)
		}
		file, err := os.CreateTemp("", "capmgr-playground-*.json")
		if err != nil {
			return err
		}
		defer os.Remove(file.Name())
		if err := errors.Join(download(cmd.Context(), rc, snapshotPath, file), file.Close()); err != nil {
			return err
		}
		if err := cmd.Flags().Set("snapshot", file.Name()); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// connect points the flags of a command at the playground instead of a real manager.
func (at address) connect(cmd *cobra.Command) error {
	f := cmd.Flags()
	return errors.Join(f.Set("kubeconfig", at.kubeconfig), f.Set("manager-address", at.hostPort))
}

// download asks the playground to apply its files, and writes its answer to out.
func download(ctx context.Context, rc *rest.Config, path string, out io.Writer) error {
	rc.Timeout = downloadTimeout
	client, err := rest.HTTPClientFor(rc)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, rc.Host+path, http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(r)
	if err != nil {
		return fmt.Errorf("ask the playground: %w", errors.Unwrap(err))
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, err := io.ReadAll(response.Body)
		return errors.Join(errors.New(strings.TrimSpace(string(text))), err)
	}
	_, err = io.Copy(out, response.Body)
	return err
}

// downloadTimeout limits the time to get the state of a playground.
const downloadTimeout = 30 * time.Second
