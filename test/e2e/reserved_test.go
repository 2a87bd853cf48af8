package e2e

import (
	"errors"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestReservedCapacity runs the manager with the IAM policies of deploy/eks, and a cost limit that allows only reserved
// instances. AWS sells no blocks of g5 instances; the test uses one because the policies allow no other type.
func TestReservedCapacity(t *testing.T) {
	inParallel(t)
	s, manager := newReservedEnv(t)
	skipTo := func(id string, left time.Duration) {
		err := s.AWS.ChangeReservation(t.Context(), id, fakeaws.ReservationChange{SkipTo: fakeaws.For(left)})
		if err != nil {
			t.Fatal(err)
		}
	}
	anywhere := func(worker *corev1.PodSpec) { worker.NodeSelector = nil }

	small := gpuRayCluster("default", "small", "team-a", 1, anywhere)
	s.create(t, small)
	s.waitForReady(t, "default", "small", time.Minute)
	s.remove(t, small)

	large := gpuRayCluster("default", "large", "team-a", 4, func(worker *corev1.PodSpec) {
		worker.NodeSelector = map[string]string{corev1.LabelInstanceTypeStable: "g5.12xlarge"}
	})
	large.Annotations = map[string]string{v1alpha1.ExpectedRuntimeAnnotation: "1h"}
	s.create(t, large)
	status := s.waitForReason(t, "default", "large", time.Minute, plan.CapacityUnavailable)
	if time.Until(status.ETA) < 23*time.Hour {
		t.Errorf("got status %+v, want the start of the block", status)
	}
	skipTo("cr-block", 24*time.Hour)
	s.waitForReady(t, "default", "large", time.Minute)
	skipTo("cr-block", 39*time.Minute)
	s.waitForEmptyGroup(t, "block", 2*time.Minute) // which checks that capmgr terminated the instance, and not EC2

	if got := s.groupHistory(t, "reserved"); len(got.instances) != 1 || got.running() != 1 {
		t.Errorf("got instances %+v, want the idle one that is billed anyway", got.instances)
	}
	skipTo("cr-1", 0)
	s.waitForEmptyGroup(t, "reserved", time.Minute)

	t.Run("doctor", func(t *testing.T) { s.checkDoctorUsesRole(t, manager) })
}

func newReservedEnv(t *testing.T) (*testEnv, *stack.Manager) {
	t.Helper()
	path, err := filepath.Abs("testdata/reserved.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := newEKSEnvWith(t, path, func(aws *fakeaws.Config) {
		const group, zone = "arn:aws:resource-groups:us-east-1:000000000000:group/gpus", "us-east-1a"
		day := fakeaws.For(24 * time.Hour)
		aws.Reservations = []fakeaws.ReservationConfig{
			{ID: "cr-1", InstanceType: "g5.2xlarge", Zone: zone, Count: 1, Lasts: day, ResourceGroups: []string{group}},
			{ID: "cr-block", InstanceType: "g5.12xlarge", Zone: zone, Count: 1, Block: true, After: day, Lasts: day},
		}
		aws.Groups[0].UntaggedTemplate, aws.Groups[1].ResourceGroup, aws.Groups[2].Reservation = true, group, "cr-block"
		for k := range aws.Groups {
			aws.Groups[k].Taints = nil
		}
	})
	manager, err := s.LaunchManager(t.Context(), stack.ManagerProcess)
	if err == nil {
		err = errors.Join(manager.AwaitReady(t.Context()), s.AwaitWebhook(t.Context()))
	}
	if err != nil {
		t.Fatal(err)
	}
	return s, manager
}

// checkDoctorUsesRole runs `capmgr doctor` with AWS credentials that may launch anything.
func (s *testEnv) checkDoctorUsesRole(t *testing.T, manager *stack.Manager) {
	t.Helper()
	doctor := exec.CommandContext(t.Context(), "env", "capmgr", "doctor", "--config", s.ConfigPath())
	doctor.Env = append(s.AdminEnvironment(), "AWS_ACCESS_KEY_ID=administrator", "CAPMGR_MANAGER_ADDRESS="+manager.UI)
	out, err := doctor.CombinedOutput()
	if text := string(out); strings.Count(text, "capmgr's role may not launch") != 1 ||
		!strings.Contains(text, "(FromTaggedTemplatesAndImages)") {
		t.Errorf("got %v and this output, want one denied group with the statement of the policy:\n%s", err, out)
	}
	s.create(t, &corev1.Namespace{ObjectMeta: objectMeta("", "users")})
	viewer := (&teamsEnv{s, manager.UI}).newUser(t, "viewer", "view")
	if status, body, err := viewer.request(t.Context(), http.MethodPost,
		"/doctor/aws"); status != http.StatusForbidden {
		t.Errorf("a viewer got status %d: %s, %v", status, body, err)
	}
}
