package execute_test

import (
	"context"
	"errors"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// jobPatchFailer fails the patches of RayJobs, unless its error is nil.
type jobPatchFailer struct {
	client.Client
	err error
}

func (c jobPatchFailer) Patch(ctx context.Context, o client.Object, p client.Patch, options ...client.PatchOption) error {
	if c.err != nil && o.GetObjectKind().GroupVersionKind().Kind == "RayJob" {
		return c.err
	}
	return c.Client.Patch(ctx, o, p, options...)
}

// TestErrorOfRetriedJobIsKept lets KubeRay clear the error before the executor has seen it.
func TestErrorOfRetriedJobIsKept(t *testing.T) {
	const line = "KeyError: 'label'"
	s, job := newRayEnv(t, rayCluster(1)), rayJob()
	job.Labels, job.Spec.RayClusterSpec = map[string]string{v1alpha1.QueueLabel: "q"}, &rayCluster(1).Spec
	if err := s.client.Create(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	retrying := job.DeepCopy()
	retrying.Status.JobDeploymentStatus, retrying.Status.Message = rayv1.JobDeploymentStatusRetrying, "Traceback\n  train()\n"+line+"\n"
	s.Cache.RayJobs().OnAdd(retrying, false)
	s.Cache.RayJobs().OnUpdate(retrying, job.DeepCopy())
	s.Cache.Advance(noon)
	s.Reconcile(t.Context())
	s.Wait()
	if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(job), job); err != nil {
		t.Fatal(err)
	}
	if got := job.Annotations[v1alpha1.LastErrorAnnotation]; got != line {
		t.Errorf("got the annotation %q, want %q", got, line)
	}
	if s.Cache.RayJobs().OnUpdate(retrying, job); len(s.Cache.UnsavedJobErrors()) > 0 {
		t.Error("the error would be written again")
	}
}

func TestNoGuessWithoutSafetyNet(t *testing.T) {
	ref := snapshot.ObjectRef{APIVersion: "ray.io/v1", Kind: "RayJob", Namespace: "ml", Name: "job", UID: "job-uid"}
	p := &plan.Plan{
		Guesses: []plan.Guess{{Job: ref, Kind: snapshot.ShortStart, NeedsNet: true}},
		Steps: []plan.Step{plan.SetMaxReplicas{
			Gang: ref, Cluster: owner, WorkerGroupRef: plan.WorkerGroupRef{Name: "other", Hosts: 1}, From: 9, To: 1, UserMaxReplicas: 9,
		}},
	}
	for name, tt := range map[string]struct {
		mode                      rayv1.JobSubmissionMode
		err                       error
		backoffLimit, maxReplicas int32
		allowsGuesses             bool
	}{
		"written once":               {backoffLimit: 1, maxReplicas: 1, allowsGuesses: true},
		"no answer":                  {err: errors.New("timeout"), maxReplicas: 9, allowsGuesses: true},
		"refused by a policy":        {err: apierrors.NewBadRequest("no retries"), maxReplicas: 9},
		"changed since the decision": {mode: rayv1.InteractiveMode, maxReplicas: 9},
	} {
		t.Run(name, func(t *testing.T) {
			s, job := newRayEnv(t, rayCluster(1)), rayJob()
			job.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
			job.Spec.SubmissionMode, job.Spec.RayClusterSpec = tt.mode, &rayCluster(1).Spec
			if err := s.client.Create(t.Context(), job); err != nil {
				t.Fatal(err)
			}
			s.Cache.RayJobs().OnAdd(job.DeepCopy(), false)
			s.Client = jobPatchFailer{s.client, tt.err}
			for range 2 {
				if err := s.Execute(t.Context(), p); !errors.Is(err, tt.err) {
					t.Fatalf("got the error %v, want %v", err, tt.err)
				}
				s.Wait()
				s.Cache.Advance(noon)
			}
			if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(job), job); err != nil {
				t.Fatal(err)
			}
			limit, most := ptr.Deref(job.Spec.BackoffLimit, 0), *s.cluster(t).Spec.WorkerGroupSpecs[0].MaxReplicas
			if limit != tt.backoffLimit || most != tt.maxReplicas {
				t.Errorf("got backoffLimit %d and maxReplicas %d, want %d and %d", limit, most, tt.backoffLimit, tt.maxReplicas)
			}
			if got := s.Cache.Gang(ref.GangID()).AllowsGuesses(); got != tt.allowsGuesses {
				t.Errorf("the next decision may guess: got %t, want %t", got, tt.allowsGuesses)
			}
		})
	}
}
