package localcluster

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
)

// podRange has the addresses of simulated pods. The kernel refuses TCP connections to multicast addresses, so that no
// packet for such a pod leaves the machine. KWOK's default has only 254 addresses.
const podRange = "239.254.0.0/15"

// readyAgain is a stage that KWOK lacks. The node lifecycle controller marks all pods of a node as not ready when the node misses its
// heartbeats, which can happen after an outage of the API server. A kubelet then corrects the condition, whereas KWOK would leave it.
const readyAgain = `
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata: {name: pod-ready-again}
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: .status.phase, operator: In, values: [Running]}
    - {key: '.status.conditions.[] | select(.type == "Ready") | .status', operator: In, values: ["False"]}
  next:
    statusTemplate: 'conditions: [{type: Ready, status: "True", lastTransitionTime: {{ Now | Quote }} }]'
`

// onlyDeletedPods is an admission policy that lets KWOK remove a pod only after someone else has deleted it. A kubelet names the UID of
// the pod that it removes. KWOK does not, so a late request would remove a new pod that has the same name.
const onlyDeletedPods = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: kwok-only-deleted-pods}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}]
  matchConditions: [{name: kwok, expression: request.userInfo.username == "kwok"}]
  validations: [{expression: has(oldObject.metadata.deletionTimestamp), reason: Forbidden, message: nobody has deleted this pod}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: kwok-only-deleted-pods}
spec: {policyName: kwok-only-deleted-pods, validationActions: [Deny]}
`

// StartKWOK starts KWOK, which makes all nodes ready and runs all bound pods. Pods of Jobs succeed.
func (c *Cluster) StartKWOK(ctx context.Context) error { return c.startKWOK(ctx, "node", "pod") }

// StartKWOKForNodes starts KWOK so that it makes all nodes ready, but leaves their pods to another program.
func (c *Cluster) StartKWOKForNodes(ctx context.Context) error { return c.startKWOK(ctx, "node") }

// startKWOK starts KWOK with the stages for some kinds of objects.
func (c *Cluster) startKWOK(ctx context.Context, kinds ...string) error {
	if err := c.install(ctx, filepath.Join(c.share, "kwok", "crds", "kwok.x-k8s.io_stages.yaml")); err != nil {
		return err
	}
	// The stages must exist before KWOK starts, because it does not look again at a node that it saw before the node's stage.
	var stages []string
	for _, kind := range kinds {
		stages = append(stages, filepath.Join(c.share, "kwok", "stages", kind))
	}
	if err := c.Apply(ctx, stages...); err != nil {
		return err
	}
	if slices.Contains(kinds, "pod") {
		if _, err := c.Kubectl(ctx, strings.NewReader(readyAgain+"---"+onlyDeletedPods), "apply", "--server-side", "--filename=-"); err != nil {
			return err
		}
	}
	kubeconfig, err := c.identityKubeconfig("kwok")
	if err != nil {
		return err
	}
	c.progress("starting KWOK")
	_, err = c.startServer(ctx, server{
		name:  "kwok",
		ports: 1,
		spec: func(ports []int) (ProcessSpec, error) {
			return ProcessSpec{Path: filepath.Join(c.bin, "kwok"), Args: []string{
				"--kubeconfig=" + kubeconfig,
				"--manage-all-nodes=true",
				"--enable-crds=Stage",
				"--node-lease-duration-seconds=40", // Nodes become NotReady unless their lease is renewed.
				"--cidr=" + podRange,
				"--server-address=" + address(ports[0]),
			}}, nil
		},
		ready: func(ctx context.Context, ports []int) error {
			return healthy(ctx, "http://"+address(ports[0])+"/healthz")
		},
		needs: []*Process{c.Process(apiServer)},
	})
	return err
}
