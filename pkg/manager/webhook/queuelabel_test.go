package webhook

import (
	"context"
	"errors"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// ownersByKind is an API server with one object of each kind. It has their metadata as YAML.
type ownersByKind struct {
	client.Reader
	metadata map[string]string
}

func (r ownersByKind) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	found := list.(*metav1.PartialObjectMetadataList)
	switch found.Kind {
	case "HiddenList":
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no permission"))
	case "BrokenList":
		return errors.New("timeout")
	}
	found.Items = make([]metav1.PartialObjectMetadata, 1)
	return yaml.Unmarshal([]byte("{uid: u, "+r.metadata[found.Kind]+"}"), &found.Items[0].ObjectMeta)
}

func TestHandOver(t *testing.T) {
	const queue = `"labels": {"kai.scheduler/queue": "team-a"}`
	below := func(apiVersion, kind string) string {
		return fmt.Sprintf(`"ownerReferences": [{"apiVersion": %q, "kind": %q, "name": "w", "uid": "u", "controller": true}]`, apiVersion, kind)
	}
	ofJob, ofTrainJob := below("batch/v1", "Job"), below("trainer.kubeflow.org/v1alpha1", "TrainJob")
	for name, test := range map[string]struct {
		pod, spec, job, trainJob string
		handedOver               bool
	}{
		"label on the top owner":   {pod: ofJob, job: ofTrainJob, trainJob: queue, handedOver: true},
		"former label":             {pod: ofJob, job: `"labels": {"runai/queue": "team-a"}`, handedOver: true},
		"name of kube-scheduler":   {pod: ofJob, spec: `"schedulerName": "default-scheduler"`, job: queue, handedOver: true},
		"pod without an owner":     {pod: queue, handedOver: true},
		"below a hidden owner":     {pod: ofJob, job: queue + "," + below("example.com/v1", "Hidden"), handedOver: true},
		"no label":                 {pod: ofJob, job: ofTrainJob},
		"label only below the top": {pod: ofJob + "," + queue, job: ofTrainJob + "," + queue},
		"another scheduler":        {pod: ofJob, spec: `"schedulerName": "volcano"`, job: queue},
		"pod with a node":          {pod: ofJob, spec: `"nodeName": "gpu-1"`, job: queue},
		"pod of a DaemonSet":       {pod: below("apps/v1", "DaemonSet") + "," + queue},
		"submitter of a RayJob":    {pod: ofJob, job: queue + "," + below("ray.io/v1", "RayJob")},
		"API server that fails":    {pod: ofJob, job: queue + "," + below("example.com/v1", "Broken")},
	} {
		t.Run(name, func(t *testing.T) {
			reader := ownersByKind{metadata: map[string]string{"JobList": test.job, "TrainJobList": test.trainJob}}
			const pod = `{"metadata": {%s}, "spec": {%s}}`
			got, response := review(t, (&HandOver{reader, "capmgr"}).Pods(), fmt.Sprintf(pod, test.pod, test.spec))
			if !response.Allowed {
				t.Errorf("got the response %+v", response.Result)
			}
			if test.handedOver {
				test.spec = `"schedulerName": "capmgr"`
			}
			compareJSON(t, fmt.Sprintf(pod, test.pod, test.spec), got)
		})
	}
}
