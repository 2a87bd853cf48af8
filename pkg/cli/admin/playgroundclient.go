package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
)

var errNoPlayground = errors.New("no playground runs: start one in another terminal with capmgr playground")

// playgroundKubeconfig returns the path of the kubeconfig for the playground that the user started most recently.
func playgroundKubeconfig() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the place for the address of the playground: %w", err)
	}
	return filepath.Join(dir, "capmgr", "playground.kubeconfig"), nil
}

func playgroundConnection() (path string, rc *rest.Config, err error) {
	path, err = playgroundKubeconfig()
	if err != nil {
		return "", nil, err
	}
	rc, err = restConfig(path)
	if errors.Is(err, os.ErrNotExist) {
		err = errNoPlayground
	}
	return path, rc, err
}

// addPlaygroundFlag adds --playground to a command. A command that can read snapshots then gets a snapshot of the playground.
// Any other command talks to the playground as it would to a manager.
func addPlaygroundFlag(cmd *cobra.Command) {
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
		file, err := os.CreateTemp("", "capmgr-playground-*.json")
		if err != nil {
			return err
		}
		defer os.Remove(file.Name())
		if err := errors.Join(downloadPlayground(cmd.Context(), file), file.Close()); err != nil {
			return err
		}
		if cmd.Flag("snapshot") != nil {
			err = cmd.Flags().Set("snapshot", file.Name())
		} else {
			err = connectToPlayground(cmd)
		}
		if err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// connectToPlayground points the flags of a command at the playground instead of a real manager.
func connectToPlayground(cmd *cobra.Command) error {
	path, rc, err := playgroundConnection()
	if err != nil {
		return err
	}
	f := cmd.Flags()
	return errors.Join(f.Set("kubeconfig", path), f.Set("manager-address", strings.TrimPrefix(rc.Host, "https://")))
}

// downloadPlayground asks the playground to apply its files, and writes the resulting snapshot to out.
func downloadPlayground(ctx context.Context, out io.Writer) error {
	_, rc, err := playgroundConnection()
	if err != nil {
		return err
	}
	rc.Timeout = downloadTimeout
	client, err := rest.HTTPClientFor(rc)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, rc.Host+"/snapshot", http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(r)
	if err != nil {
		return fmt.Errorf("%w (%w)", errNoPlayground, errors.Unwrap(err))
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
