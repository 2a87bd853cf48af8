package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// Workloads is the content of the files that were passed to the plan command.
type Workloads struct {
	// Manifests has the workloads to simulate, as YAML documents.
	Manifests []byte
	// LeftOut names the other objects. They are never sent to the manager, because they may include Secrets.
	LeftOut []string
}

// ReadWorkloads reads the files that the flags of the plan command name.
func ReadWorkloads(cmd *cobra.Command) (Workloads, error) {
	objects, err := ReadFiles(cmd)
	if err != nil {
		return Workloads{}, err
	}
	return WorkloadsAmong(cmd, objects)
}

// AddFileFlags adds the flags by which kubectl takes files. content completes the phrase "file or directory".
func AddFileFlags(cmd *cobra.Command, content string) {
	cmd.Flags().StringArrayP("filename", "f", nil, "file or directory "+content+"; can be repeated; - is standard input")
	cmd.Flags().BoolP("recursive", "R", false, "also read the subdirectories of --filename")
}

// fileFlags returns the values of the flags that AddFileFlags has added.
func fileFlags(cmd *cobra.Command) (paths []string, recursive bool) {
	paths, _ = cmd.Flags().GetStringArray("filename")
	recursive, _ = cmd.Flags().GetBool("recursive")
	return paths, recursive
}

// ReadFiles returns all objects in the files that the flags of AddFileFlags name.
func ReadFiles(cmd *cobra.Command) ([]*unstructured.Unstructured, error) {
	paths, recursive := fileFlags(cmd)
	if len(paths) == 0 {
		return nil, errors.New("pass the file of a workload with --filename")
	}
	return manifest.ReadObjects(cmd.InOrStdin(), paths, recursive)
}

// WorkloadsAmong picks the workloads from the result of ReadFiles.
func WorkloadsAmong(cmd *cobra.Command, objects []*unstructured.Unstructured) (w Workloads, _ error) {
	for _, u := range objects {
		if u.GroupVersionKind().GroupKind() == kinds.TrainJob {
			set, err := kinds.JobSetOf(u, objects)
			if err != nil {
				return w, fmt.Errorf("%s: %w", manifest.NameOf(u), err)
			}
			u = set
		}
		convertToWorkload(u)
		selector, _, _ := unstructured.NestedMap(u.Object, "spec", "clusterSelector")
		switch {
		case groupKindOf(u) == "Queue.scheduling.run.ai":
			w.LeftOut = append(w.LeftOut, manifest.NameOf(u)+" (only the queues of the cluster count, so apply it first)")
		case groupKindOf(u) == "NodePool.karpenter.sh":
			w.LeftOut = append(w.LeftOut, manifest.NameOf(u)+" (to try it, run capmgr plan --no-cluster)")
		case !manifest.CanSimulate(u) && !manifest.HasNoGoType(u):
			w.LeftOut = append(w.LeftOut, manifest.NameOf(u))
		case len(selector) > 0:
			w.LeftOut = append(w.LeftOut, manifest.NameOf(u)+" (runs on the workers of an existing RayCluster)")
		default:
			text, err := u.MarshalJSON()
			if err != nil {
				return w, fmt.Errorf("encode %s: %w", manifest.NameOf(u), err)
			}
			w.Manifests = append(append(w.Manifests, text...), "\n---\n"...)
		}
	}
	if len(w.Manifests) == 0 {
		paths, _ := fileFlags(cmd)
		return w, fmt.Errorf("there is no workload to simulate in %s, only %s",
			strings.Join(paths, ", "), strings.Join(w.LeftOut, ", "))
	}
	return w, nil
}

// convertToWorkload turns a CronJob or RayCronJob into one of the jobs that it would create. It also upgrades KubeRay's v1alpha1 API to v1.
func convertToWorkload(u *unstructured.Unstructured) {
	if u.GetAPIVersion() == "ray.io/v1alpha1" {
		u.SetAPIVersion("ray.io/v1")
	}
	kind := map[string]string{"CronJob.batch": "Job", "RayCronJob.ray.io": "RayJob"}[groupKindOf(u)]
	if kind == "" {
		return
	}
	template, _, _ := unstructured.NestedMap(u.Object, "spec", "jobTemplate")
	job := &unstructured.Unstructured{Object: template}
	u.SetKind(kind)
	u.SetAnnotations(kinds.OwnAnnotations(u.GetAnnotations()))
	weaker, stronger := u, job // A CronJob only fills in what its template lacks.
	if kind == "RayJob" {
		weaker, stronger = job, u
	}
	u.SetLabels(labels.Merge(weaker.GetLabels(), stronger.GetLabels()))
	u.SetAnnotations(labels.Merge(weaker.GetAnnotations(), stronger.GetAnnotations()))
	u.Object["spec"] = template["spec"]
	if template["spec"] == nil { // In KubeRay 1.6, the template itself is the spec.
		u.Object["spec"] = template
	}
}

func groupKindOf(u *unstructured.Unstructured) string {
	return u.GroupVersionKind().GroupKind().String()
}
