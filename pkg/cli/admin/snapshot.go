package admin

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/simulate"
)

func newSnapshotCommand() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "snapshot",
		Short: "Write everything that a decision depends on to a file",
		Long: `Writes the objects of the cluster that capmgr reads, the node groups in the cloud, and the configuration to one file.
The commands plan and explain read it with --snapshot. Attach it to a bug report: it has no environment variables,
commands, Secrets and ConfigMaps, and only the annotations that capmgr reads. It does have names, labels and images.`,
		Example: `  capmgr snapshot -o cluster.json.gz
  capmgr plan --snapshot cluster.json.gz`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().StringVarP(&output,
		"output", "o", "-", "file to write, compressed if its name ends with .gz; - is standard output")
	return runWithCluster(cmd, func(config *v1alpha1.Config, rc *rest.Config) error {
		s, err := manager.ReadSnapshot(cmd.Context(), config, rc)
		if err != nil {
			return err
		}
		return writeSnapshot(cmd.OutOrStdout(), output, s)
	})
}

func writeSnapshot(stdout io.Writer, name string, s *simulate.ClusterSnapshot) error {
	if name == "-" {
		return s.Write(stdout, manager.Scheme())
	}
	file, err := os.OpenFile(name, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("write the snapshot: %w", err)
	}
	if path.Ext(name) == ".gz" {
		compressed := gzip.NewWriter(file)
		err = errors.Join(s.Write(compressed, manager.Scheme()), compressed.Close())
	} else {
		err = s.Write(file, manager.Scheme())
	}
	return errors.Join(err, file.Close())
}

// loadSnapshot reads a file that the command snapshot has written.
func loadSnapshot(name string) (*simulate.ClusterSnapshot, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("read the snapshot: %w", err)
	}
	defer file.Close()
	buffered := bufio.NewReader(file)
	var in io.Reader = buffered
	if magic, err := buffered.Peek(2); err == nil && string(magic) == "\x1f\x8b" {
		in, err = gzip.NewReader(buffered)
		if err != nil {
			return nil, fmt.Errorf("read the snapshot %s: %w", name, err)
		}
	}
	s, err := simulate.ReadSnapshot(in, manager.Scheme())
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	return s, nil
}
