package release

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestReschedule(t *testing.T) {
	const ofJob = "finalizers: [" + batchv1.JobTrackingFinalizer + "], " +
		"ownerReferences: [{apiVersion: batch/v1, kind: Job, name: job, uid: job, controller: true}]"
	pod := func(name, metadata, node string) client.Object {
		return object(t, fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {namespace: ml, name: %s, %s}, spec: {schedulerName: capmgr, nodeName: %q}}",
			name, metadata, node))
	}
	job := func(owner, scheduler string) client.Object {
		return object(t, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, spec: {template: {spec: {schedulerName: %q}}},
metadata: {namespace: ml, name: job, uid: job, ownerReferences: [{kind: %s, controller: true}]}}`, scheduler, owner))
	}
	for name, c := range map[string]struct {
		objects       []client.Object
		deleted, left string
	}{
		"a running pod":             {[]client.Object{pod("p", "", "node")}, "", ""},
		"the submitter of a RayJob": {[]client.Object{pod("p", ofJob, ""), job("RayJob", "capmgr")}, "job", ""},
		"a Job with a queue label":  {[]client.Object{pod("p", ofJob, ""), pod("q", ofJob, "node"), job("CronJob", "")}, "p", ""},
		"a Job that has started":    {[]client.Object{pod("p", ofJob, ""), pod("q", ofJob, "node"), job("CronJob", "capmgr")}, "", "its Job job names"},
		"a Job of a JobSet":         {[]client.Object{pod("p", ofJob, ""), job("JobSet", "capmgr")}, "", "its Job job names"},
		"a shared GPU":              {[]client.Object{pod("p", `annotations: {gpu-fraction: "0.5"}`, "")}, "", "a part of a GPU"},
		"a finalizer":               {[]client.Object{pod("p", "finalizers: [example.com/a]", "")}, "", "example.com/a"},
		"a policy":                  {[]client.Object{pod("denied", "", "")}, "", "would be refused"},
	} {
		t.Run(name, func(t *testing.T) {
			deleted := ""
			api := fake.NewClientBuilder().WithObjects(c.objects...).WithInterceptorFuncs(interceptor.Funcs{
				Create: func(ctx context.Context, api client.WithWatch, o client.Object, options ...client.CreateOption) error {
					if o.GetName() == "denied" {
						return errors.New("denied")
					}
					return api.Create(ctx, o, options...)
				},
				Delete: func(ctx context.Context, api client.WithWatch, o client.Object, options ...client.DeleteOption) error {
					deleted += o.GetName()
					if p, ok := o.(*corev1.Pod); ok && len(p.Finalizers) > 0 {
						t.Error("the Job would count the pod as failed")
					}
					return api.Delete(ctx, o, options...)
				},
			}).Build()
			left, err := (&Release{Client: api, Report: func(string, []string) {}}).Reschedule(t.Context(), []string{"capmgr"})
			if err != nil || deleted != c.deleted || (len(left) > 0) != (c.left != "") || !strings.Contains(fmt.Sprint(left), c.left) {
				t.Errorf("deleted %q and left %q with the error %v, want %q and %q", deleted, left, err, c.deleted, c.left)
			}
		})
	}
}
