package playground

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
	"github.com/capmgr/capmgr/pkg/snapshotfile"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

//go:embed example
var example embed.FS

// exampleFile returns a file of the built-in example. It panics if the file is missing, because all names are constants.
func exampleFile(name string) []byte {
	text, err := example.ReadFile("example/" + name)
	if err != nil {
		panic(err)
	}
	return text
}

// maxFilesSize limits the total size of a playground's files, because they are read every second.
const maxFilesSize = 16 << 20

func (o Options) configPath() string {
	return cmp.Or(o.Config, filepath.Join(o.Dir, "config.yaml"))
}

// prepare returns the initial cluster and the jobs of the trace. If the directory has no YAML files, it writes the initial ones.
func (o Options) prepare(warnings io.Writer) (start *simulate.ClusterSnapshot, jobs []replay.Job, err error) {
	start = &simulate.ClusterSnapshot{Time: cmp.Or(o.Begins, time.Now()).UTC().Truncate(time.Minute)}
	if o.Snapshot != "" {
		start, err = snapshotfile.Load(o.Snapshot, manager.Scheme())
	}
	if err == nil && o.Trace != "" {
		jobs, err = replay.LoadTrace(o.Trace, warnings)
	}
	if err != nil {
		return nil, nil, err
	}
	recorded := *start // The recorded configuration says which instance types the cluster's NodePools have.
	if o.Config != "" {
		start.Config, err = config.Load(o.Config)
	}
	if err != nil {
		return nil, nil, err
	}
	paths, err := o.yamlFiles()
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(paths) == 0 {
		err = o.fill(start, jobs)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("prepare the directory of the playground: %w", err)
	}
	if start.Config, err = config.Load(o.configPath()); err != nil {
		return nil, nil, err
	}
	start.Config, err = simulate.ExpandNodePools(start.Config, &recorded, nil)
	return start, jobs, err
}

// fill writes the initial files. The example provides any that the user has not supplied.
func (o Options) fill(start *simulate.ClusterSnapshot, jobs []replay.Job) error {
	files := map[string][]byte{}
	names := []string{"config.yaml", "nodes.yaml", "queues.yaml", "workloads.yaml"}
	var exampleQueues []string
	var err error
	switch {
	case o.Snapshot != "":
		names = nil
		files["config.yaml"], err = yaml.Marshal(start.Config)
	case o.Trace != "":
		names = []string{"config.yaml", "nodes.yaml"}
	case o.Config == "":
		names = append(names, pastMarker)
		fallthrough
	default:
		exampleQueues = []string{"interns", "research", "robotics", "serving", "speech", "vision"}
	}
	for _, name := range names {
		files[name] = exampleFile(name)
	}
	queues := bytes.NewBuffer(append(files["queues.yaml"], "---\n"...))
	err = errors.Join(err, cli.PrintManifests(queues, queuesOf(start, jobs, exampleQueues)), os.MkdirAll(o.Dir, 0o750))
	if err != nil {
		return err
	}
	files["queues.yaml"] = queues.Bytes()
	if o.Config != "" {
		delete(files, "config.yaml")
	}
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(o.Dir, name), text, 0o600))
	}
	return err
}

// queuesOf returns the queues of a cluster. It adds a queue without limits for each other name in the configuration or the trace.
func queuesOf(start *simulate.ClusterSnapshot, jobs []replay.Job, except []string) (all []client.Object) {
	fallback, names := "default", []string(nil)
	if start.Config != nil {
		fallback, names = cmp.Or(start.Config.DefaultQueue, fallback), slices.Collect(maps.Keys(start.Config.Queues))
	}
	names = append(names, fallback)
	if len(start.Queues()) > 0 { // A queue that is missing in a real cluster stays missing.
		names = nil
	}
	for _, j := range jobs {
		names = append(names, cmp.Or(j.Queue, fallback))
	}
	for _, q := range start.Queues() {
		written := &queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: q.Name, Annotations: q.Annotations}, Spec: q.Spec}
		written.SetGroupVersionKind(queuev2.GroupVersion.WithKind("Queue"))
		all, except = append(all, written), append(except, q.Name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !slices.Contains(except, name) {
			all = append(all, cli.NewQueue(name, 0, queuev2.Unlimited))
		}
	}
	return all
}

// yamlFiles returns the paths of the YAML files in the directory. It skips hidden files, which editors create.
func (o Options) yamlFiles() (paths []string, err error) {
	entries, err := os.ReadDir(o.Dir)
	for _, e := range entries {
		if !e.IsDir() && e.Name()[0] != '.' && slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(e.Name())) {
			paths = append(paths, filepath.Join(o.Dir, e.Name()))
		}
	}
	return paths, err
}

// readFiles returns the configuration and the manifests, by path.
func (o Options) readFiles() (map[string]string, error) {
	paths, err := o.yamlFiles()
	if err != nil {
		return nil, err
	}
	files, size := map[string]string{}, int64(0)
	var configuration fs.FileInfo
	for _, path := range slices.Insert(paths, 0, o.configPath()) {
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return nil, err
		case configuration == nil:
			configuration = info
		case os.SameFile(info, configuration) || info.Name() == "config.yaml":
			continue
		}
		size += info.Size()
		if size > maxFilesSize {
			return nil, fmt.Errorf("with %s, they have more than %d MiB", path, maxFilesSize>>20)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		files[path] = string(text)
	}
	return files, nil
}

// objectsIn returns the objects of a file that are simulated, and the names of the others.
func objectsIn(text string) (objects []runtime.Object, leftOut []string, _ error) {
	all, err := manifest.DecodeObjects(strings.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	var simulated []*unstructured.Unstructured
	for _, u := range all {
		switch {
		case u.GetKind() != "Node" && u.GetKind() != "Queue" && !manifest.CanSimulate(u):
			leftOut = append(leftOut, manifest.NameOf(u))
		case u.GetName()+u.GetGenerateName() == "": // This is checked here, because only the file can tell the user where to look.
			return nil, nil, fmt.Errorf("a %s lacks metadata.name", u.GetKind())
		case u.GetKind() == "Node": // Unlike the other kinds, a Node needs its status.
			n := &corev1.Node{}
			err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(u.Object, n, true)
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w", manifest.NameOf(u), err)
			}
			objects = append(objects, n)
		default:
			simulated = append(simulated, u)
		}
	}
	typed, err := manifest.Typed(simulated, manager.Scheme())
	return append(objects, typed...), leftOut, err
}
