package main

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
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
		s, err := readSnapshot(cmd.Context(), config, rc)
		if err != nil {
			return err
		}
		return writeSnapshot(cmd.OutOrStdout(), output, s)
	})
}

// readSnapshot reads cluster and cloud.
func readSnapshot(
	ctx context.Context, config *v1alpha1.Config, rc *rest.Config,
) (s *simulate.ClusterSnapshot, err error) {
	err = readCluster(ctx, config, rc, func(c *clusterState) error {
		s = c.snapshot(config, time.Now())
		return nil
	})
	return s, err
}

// snapshot returns what a manager that starts now would know. The objects are those of the informers.
func (c *clusterState) snapshot(config *v1alpha1.Config, now time.Time) *simulate.ClusterSnapshot {
	s := &simulate.ClusterSnapshot{
		Time:       now,
		Version:    version,
		Config:     config,
		NodeGroups: c.cache.Groups(),
		SavedState: c.cache.SavedState(now),
	}
	known := map[types.UID]bool{} // some kinds have two informers
	for _, store := range c.stores {
		for _, item := range store.List() {
			o, isObject := item.(runtime.Object)
			accessor, isNamed := item.(metav1.Object)
			if isObject && isNamed && !known[accessor.GetUID()] {
				known[accessor.GetUID()] = true
				s.Objects = append(s.Objects, o)
			}
		}
	}
	s.Objects = append(s.Objects, c.owners.objects()...)
	for _, m := range c.metadataOf("deployments") {
		s.Objects = append(s.Objects, &appsv1.Deployment{ObjectMeta: m.ObjectMeta})
	}
	for _, m := range c.metadataOf("daemonsets") {
		s.Objects = append(s.Objects, &appsv1.DaemonSet{ObjectMeta: m.ObjectMeta})
	}
	return s
}

func (c *clusterState) metadataOf(resource string) (list []*metav1.PartialObjectMetadata) {
	for _, item := range c.metadataInformers.ForResource(appsv1.SchemeGroupVersion.WithResource(resource)).
		Informer().GetStore().List() {
		if m, is := item.(*metav1.PartialObjectMetadata); is {
			list = append(list, m)
		}
	}
	return list
}

func writeSnapshot(stdout io.Writer, name string, s *simulate.ClusterSnapshot) error {
	if name == "-" {
		return s.Write(stdout, apiTypes())
	}
	file, err := os.OpenFile(name, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("write the snapshot: %w", err)
	}
	if path.Ext(name) == ".gz" {
		compressed := gzip.NewWriter(file)
		err = errors.Join(s.Write(compressed, apiTypes()), compressed.Close())
	} else {
		err = s.Write(file, apiTypes())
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
	s, err := simulate.ReadSnapshot(in, apiTypes())
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", name, err)
	}
	return s, nil
}
