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
	"github.com/capmgr/capmgr/pkg/util/input"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

func newSnapshotCommand() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "snapshot",
		Short: "Save the state of the cluster to a file, for bug reports and experiments",
		Long: `Saves everything that capmgr's decisions depend on in one file: the objects that it reads from the cluster, the node
groups in the cloud, the configuration, and what the running manager has observed. The commands plan, explain and
simulate read that file with --snapshot.

The file is meant to be attached to bug reports. It contains names, labels and images. It leaves out Secrets, ConfigMaps,
environment variables, commands, logs, the messages of objects and events, and annotations that capmgr does not read.`,
		Example: `  capmgr snapshot -o cluster.json.gz
  capmgr plan --snapshot cluster.json.gz`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().StringVarP(&output,
		"output", "o", "-", "file to write, compressed if its name ends with .gz; - is standard output")
	return runWithCluster(cmd, func(config *v1alpha1.Config, rc *rest.Config) error {
		terminal.SetProgress(readingCluster)
		s, err := takeSnapshot(cmd.Context(), config, rc)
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

// maxSnapshotSize applies before and after decompression. It leaves room for a hundred thousand pods.
const maxSnapshotSize input.MiB = 1024

// loadSnapshot reads a file that the snapshot command has written.
func loadSnapshot(name string) (*simulate.ClusterSnapshot, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("read the snapshot: %w", err)
	}
	defer file.Close()
	if err := checkExpandedSize(file, maxSnapshotSize); err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	buffered := bufio.NewReader(input.Limit(file, maxSnapshotSize))
	var in io.Reader = buffered
	if magic, err := buffered.Peek(2); err == nil && string(magic) == "\x1f\x8b" {
		in, err = gzip.NewReader(buffered)
		if err != nil {
			return nil, fmt.Errorf("read the snapshot %s: %w", name, err)
		}
	}
	s, err := simulate.ReadSnapshot(input.Limit(in, maxSnapshotSize), manager.Scheme())
	if tooLarge := (*input.TooLargeError)(nil); errors.As(err, &tooLarge) {
		err = tooLarge // The rest of the message would blame the format.
	}
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	addSkippedPrices(s)
	return s, nil
}

// checkExpandedSize refuses a compressed file that is too large, before the decoder has needed several times the limit in memory. It leaves
// pipes and all other errors to the decoder.
func checkExpandedSize(file io.ReaderAt, limit input.MiB) error {
	expanded, err := gzip.NewReader(io.NewSectionReader(file, 0, int64(limit)<<20))
	if err == nil {
		_, err = io.Copy(io.Discard, input.Limit(expanded, limit))
	}
	if tooLarge := (*input.TooLargeError)(nil); errors.As(err, &tooLarge) {
		return tooLarge
	}
	return nil
}
