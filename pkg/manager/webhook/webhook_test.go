package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// review sends an object to a handler and returns the patched object.
func review(t *testing.T, h admission.Handler, object string) (string, admission.Response) {
	t.Helper()
	r := h.Handle(t.Context(), admission.Request{
		AdmissionRequest: admissionv1.AdmissionRequest{
			Namespace: "ml", Object: runtime.RawExtension{Raw: []byte(object)},
		},
	})
	if len(r.Patches) == 0 {
		return object, r
	}
	ops, err := json.Marshal(r.Patches)
	if err != nil {
		t.Fatal(err)
	}
	p, err := jsonpatch.DecodePatch(ops)
	if err != nil {
		t.Fatal(err)
	}
	out, err := p.Apply([]byte(object))
	if err != nil {
		t.Fatalf("apply patch %s to %s: %v", ops, object, err)
	}
	return string(out), r
}

func compareJSON(t *testing.T, want, got string) {
	t.Helper()
	var w, g any
	if err := errors.Join(json.Unmarshal([]byte(want), &w), json.Unmarshal([]byte(got), &g)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(w, g); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func setter(labels map[string]string) *SchedulerSetter {
	return &SchedulerSetter{
		SchedulerName: "capmgr",
		GetOwner: func(_ context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
			if namespace != "ml" || name != "train" || kind != "RayCluster" && kind != "RayJob" {
				return nil, nil
			}
			owner := &unstructured.Unstructured{}
			owner.SetUID("u")
			owner.SetLabels(labels)
			return owner, nil
		},
	}
}

func owned(kind, name, uid string, controller bool) string {
	text, err := json.Marshal([]metav1.OwnerReference{
		{APIVersion: "ray.io/v1", Kind: kind, Name: name, UID: types.UID(uid), Controller: &controller},
	})
	if err != nil {
		panic(err)
	}
	return string(text)
}

func TestSetSchedulerOfPods(t *testing.T) {
	queued := map[string]string{v1alpha1.QueueLabel: "team-a"}
	by := owned("RayCluster", "train", "u", true)
	plain := `{"metadata":{"ownerReferences":` + by +
		`},"spec":{"schedulerName":"default-scheduler","unknownField":{"a":1}}}`
	assigned := `{"metadata":{"ownerReferences":` + by +
		`,"labels":{"kai.scheduler/queue":"team-a"}},"spec":{"schedulerName":"capmgr","unknownField":{"a":1}}}`
	with := func(old, other string) string { return strings.Replace(plain, old, other, 1) }
	withoutQueue := func(pod string) string { return strings.Replace(pod, "default-scheduler", "capmgr", 1) }
	ofDeleted, ofReplaced := with("train", "other"), with(`"uid":"u"`, `"uid":"former"`)
	cases := map[string]struct {
		labels map[string]string
		pod    string
		want   string // want is empty if the object stays unchanged.
	}{
		"pod of a RayCluster":               {queued, plain, assigned},
		"old queue label on the RayCluster": {map[string]string{v1alpha1.LegacyQueueLabel: "team-a"}, plain, assigned},
		"no scheduler name":                 {queued, with(`"schedulerName":"default-scheduler",`, ""), assigned},
		"unknown field": {queued, with(`"spec"`, `"x":0,"spec"`),
			strings.Replace(assigned, `"spec"`, `"x":0,"spec"`, 1)},
		"scheduler and queue already set":  {queued, assigned, ""},
		"other scheduler":                  {queued, with("default-scheduler", "volcano"), ""},
		"RayCluster without queue":         {nil, plain, ""},
		"other UID":                        {queued, ofReplaced, withoutQueue(ofReplaced)},
		"owner that is not the controller": {queued, with(`"controller":true`, `"controller":false`), ""},
		"no owner":                         {queued, `{"metadata":{},"spec":{}}`, ""},
		"owner of another kind":            {queued, with("RayCluster", "ReplicaSet"), ""},
		"owner of another API group":       {queued, with("ray.io/v1", "example.com/v1"), ""},
		"missing owner":                    {queued, ofDeleted, withoutQueue(ofDeleted)},
		"other scheduler, missing owner":   {queued, strings.Replace(ofDeleted, "default-scheduler", "volcano", 1), ""},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			got, r := review(t, setter(tc.labels).Pods(), tc.pod)
			if !r.Allowed {
				t.Fatalf("got response %+v, want the pod to be allowed", r.Result)
			}
			want := tc.want
			if want == "" {
				want = tc.pod
			}
			compareJSON(t, want, got)
		})
	}
}

func TestSetSchedulerOfJobs(t *testing.T) {
	queued := map[string]string{v1alpha1.QueueLabel: "team-a"}
	by := owned("RayJob", "train", "u", true)
	job := `{"metadata":{"ownerReferences":` + by + `},"spec":{"backoffLimit":2,"template":%s}}`
	cases := map[string]struct{ template, want string }{
		"no metadata": {`{"spec":{}}`,
			`{"metadata":{"labels":{"kai.scheduler/queue":"team-a"}},"spec":{"schedulerName":"capmgr"}}`},
		"annotations": {`{"metadata":{"annotations":{"a":"b"}},"spec":{}}`,
			`{"metadata":{"annotations":{"a":"b"},"labels":{"kai.scheduler/queue":"team-a"}},"spec":{"schedulerName":"capmgr"}}`},
		"labels": {`{"metadata":{"labels":{"c":"d"}},"spec":{}}`,
			`{"metadata":{"labels":{"c":"d","kai.scheduler/queue":"team-a"}},"spec":{"schedulerName":"capmgr"}}`},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			got, r := review(t, setter(queued).Jobs(), strings.Replace(job, "%s", tc.template, 1))
			if !r.Allowed {
				t.Fatalf("got response %+v, want the job to be allowed", r.Result)
			}
			compareJSON(t, strings.Replace(job, "%s", tc.want, 1), got)
		})
	}
}

func TestDefaultQueue(t *testing.T) {
	pod := `{"metadata":{"ownerReferences":` + owned("RayCluster", "train", "u", true) + `},"spec":{}}`
	s := setter(nil)
	s.DefaultQueue = "default"
	if got, _ := review(t, s.Pods(), pod); !strings.Contains(got, `"kai.scheduler/queue":"default"`) ||
		!strings.Contains(got, `"schedulerName":"capmgr"`) {
		t.Errorf("got pod %s, want it in the default queue", got)
	}
	suspender := &JobSuspender{
		StartsSuspended: func(queue string, _ map[string]string) bool { return queue == "default" },
		DefaultQueue:    "default",
	}
	got, _ := review(t, suspender.RayJobs(), `{"metadata":{},"spec":{"shutdownAfterJobFinishes":true}}`)
	if !strings.Contains(got, `"suspend":true`) {
		t.Errorf("got RayJob %s, want it to be suspended as its queue requires", got)
	}
}

func TestOwnerLookupError(t *testing.T) {
	s := &SchedulerSetter{
		SchedulerName: "capmgr",
		GetOwner: func(context.Context, string, string, string) (*unstructured.Unstructured, error) {
			return nil, errors.New("the API server is unavailable")
		},
	}
	// The API server then applies the failure policy of the webhook.
	_, r := review(t, s.Pods(), `{"metadata":{"ownerReferences":`+owned("RayCluster", "train", "u", true)+`}}`)
	if r.Allowed || r.Result.Code != 500 {
		t.Errorf("got %+v", r)
	}
	if _, r := review(t, s.Pods(), `{`); r.Allowed || r.Result.Code != 400 {
		t.Errorf("got %+v", r)
	}
}

func TestSuspendRayJobs(t *testing.T) {
	h := &JobSuspender{StartsSuspended: func(queue string, annotations map[string]string) bool {
		return queue == "held" || annotations[v1alpha1.AdmissionAnnotation] == v1alpha1.AdmissionSuspendUntilAdmitted
	}}
	cases := map[string]struct {
		job, want string
		warned    bool
	}{
		"suspended by its queue": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"}},"spec":{"shutdownAfterJobFinishes":true,"unknownField":1}}`,
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"},"annotations":{"capmgr.io/suspension":"until-admitted"}},"spec":{"shutdownAfterJobFinishes":true,"unknownField":1,"suspend":true}}`, false,
		},
		"suspended by its annotation": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"},"annotations":{"capmgr.io/admission":"SuspendUntilAdmitted"}},"spec":{"shutdownAfterJobFinishes":true}}`,
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"},"annotations":{"capmgr.io/admission":"SuspendUntilAdmitted","capmgr.io/suspension":"until-admitted"}},"spec":{"shutdownAfterJobFinishes":true,"suspend":true}}`, false,
		},
		"created suspended": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"},"annotations":{"capmgr.io/admission":"SuspendUntilAdmitted"}},"spec":{"shutdownAfterJobFinishes":true,"suspend":true}}`,
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"},"annotations":{"capmgr.io/admission":"SuspendUntilAdmitted","capmgr.io/suspension":"until-admitted"}},"spec":{"shutdownAfterJobFinishes":true,"suspend":true}}`, false,
		},
		"suspended by its user": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"}},"spec":{"shutdownAfterJobFinishes":true,"suspend":true}}`, "", false,
		},
		"admitted immediately": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"}},"spec":{"shutdownAfterJobFinishes":true}}`, "", false,
		},
		"no queue": {
			`{"metadata":{"annotations":{"capmgr.io/admission":"SuspendUntilAdmitted"}},"spec":{"shutdownAfterJobFinishes":true}}`, "", false,
		},
		"keeps its RayCluster": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"}},"spec":{}}`,
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"},"annotations":{"capmgr.io/added-shutdown":"true","capmgr.io/suspension":"until-admitted"}},"spec":{"shutdownAfterJobFinishes":true,"suspend":true}}`, false,
		},
		"has deletion rules": {`{"metadata":{"labels":{"kai.scheduler/queue":"held"}},"spec":{"deletionStrategy":{"deletionRules":[{}]}}}`, "", true},
		"invalid annotation": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"q"},"annotations":{"capmgr.io/admission":"suspended"}},"spec":{"shutdownAfterJobFinishes":true}}`, "", true,
		},
		"existing RayCluster": {
			`{"metadata":{"labels":{"kai.scheduler/queue":"held"}},"spec":{"shutdownAfterJobFinishes":true,"clusterSelector":{"ray.io/cluster":"x"}}}`, "", false,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			got, r := review(t, h.RayJobs(), tc.job)
			want := tc.want
			if want == "" {
				want = tc.job
			}
			if !r.Allowed || tc.warned != (len(r.Warnings) > 0) {
				t.Errorf("got response %+v, want allowed with warnings: %t", r, tc.warned)
			}
			compareJSON(t, want, got)
		})
	}
}

// The Kubernetes library never finishes decoding such a quantity, so a user could keep a processor busy forever with
// each request.
func TestAbsurdQuantityInRayJob(t *testing.T) {
	h := &JobSuspender{StartsSuspended: func(string, map[string]string) bool { return true }, DefaultQueue: "default"}
	const job = `{"metadata":{},"spec":{"shutdownAfterJobFinishes":true,"rayClusterSpec":{"headGroupSpec":{"template":{"spec":{"containers":[
		{"name":"ray","resources":{"limits":{"cpu":"1E-2000000000"}}}]}}}}}}`
	if got, _ := review(t, h.RayJobs(), job); !strings.Contains(got, `"suspend":true`) {
		t.Errorf("got %s, want it suspended", got)
	}
}
