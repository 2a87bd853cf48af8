package aws

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// During an update, EKS resumes AZRebalance and launches nodes that are idle at first.
func TestEKSUpdatesAndRepairs(t *testing.T) {
	asg := tagged(group("g"), nodegroupNameTag, "g5", nodegroupClusterTag, "ray")
	asg.AvailabilityZones, asg.SuspendedProcesses = []string{"us-east-1a", "us-east-1b"}, nil
	f := (&fakeAPI{}).withGroups(asg)
	f.describeNodegroup = func(*eks.DescribeNodegroupInput) (*eks.DescribeNodegroupOutput, error) {
		return &eks.DescribeNodegroupOutput{Nodegroup: &ekstypes.Nodegroup{Status: ekstypes.NodegroupStatusUpdating,
			NodeRepairConfig: &ekstypes.NodeRepairConfig{Enabled: new(true)}}}, nil
	}
	p := f.provider(t, newClock())
	got := observeOne(t, p, configOf("g"))
	managed, err := p.nodegroupOf(t.Context(), &asg)
	if got.Err != nil || !got.Updating || err != nil || !managed.repairs {
		t.Errorf("got group %+v, and node group %+v, %v", got, managed, err)
	}
}

// Each service has its own VPC endpoint. Without private DNS names, the endpoints are set in the SDK's environment
// variables.
func TestEndpointsOfServices(t *testing.T) {
	g := fakeGroup("g")
	g.EKSNodegroup = "g"
	a := newAccount(t, g)
	public := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("request to the common endpoint: %s", r.UserAgent())
		w.WriteHeader(http.StatusForbidden)
	}))
	defer public.Close()
	setEnv(t, "AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b", "AWS_ENDPOINT_URL", public.URL)
	for _, service := range []string{"AUTO_SCALING", "EC2", "EKS", "PRICING", "SQS"} {
		t.Setenv("AWS_ENDPOINT_URL_"+service, a.url)
	}
	p, err := New(t.Context(), Options{Region: "us-east-1", ClusterName: "ray"})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := p.Inspect(t.Context(), []cloud.GroupConfig{configOf("g")}); err != nil || got[0].Err != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}
