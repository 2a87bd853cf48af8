package argocd

import (
	"fmt"
	"strings"
	"testing"
)

// gpuLimit is the limit of the queue that each RayCluster has for itself.
const gpuLimit = 3

const autoscaled = "enableInTreeAutoscaling: true"

// recipe has the settings of an Application for a RayCluster.
type recipe struct{ ignoredFields, syncOptions, compareOptions string }

var (
	raysGuide = recipe{ignoredFields: `".spec.workerGroupSpecs[].replicas"`}
	// capmgr's manual has given these two.
	ignoredSizes = recipe{
		ignoredFields: `".spec.workerGroupSpecs[].replicas", ".spec.workerGroupSpecs[].maxReplicas", ".spec.workerGroupSpecs[].scaleStrategy"`,
		syncOptions:   "RespectIgnoreDifferences=true",
	}
	serverSideDiff = recipe{compareOptions: "ServerSideDiff=true,IncludeMutationWebhook=true"}
)

const clusterManifest = `
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: %[1]s, labels: {kai.scheduler/queue: %[1]s}}
spec:
  %[2]s` + groups

const groups = `
  headGroupSpec:
    template: {spec: {containers: [{name: head, image: ray, resources: {limits: {cpu: "2", memory: 1Gi}}}]}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 1
    minReplicas: 1
    maxReplicas: 10
    template:
      spec:
        nodeSelector: {kubernetes.io/hostname: own}
        tolerations: [{key: own, operator: Exists}]
        containers: [{name: worker, image: ray, resources: {limits: {cpu: "1", memory: 1Gi, nvidia.com/gpu: "1"}}}]`

const applicationManifest = `
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: %[1]s, namespace: argocd, annotations: {argocd.argoproj.io/compare-options: %[3]q}}
spec:
  project: default
  source: {repoURL: "file://%[2]s", targetRevision: main, path: %[1]s}
  destination: {server: "https://kubernetes.default.svc", namespace: research}
  ignoreDifferences: [{group: ray.io, kind: RayCluster, jqPathExpressions: [%[4]s]}]
  syncPolicy: {automated: {prune: true}, syncOptions: [%[5]s]}`

// deployCluster commits NAME/cluster.yaml with an additional field, and syncs it.
func (e *env) deployCluster(t *testing.T, name, field string, r recipe) {
	t.Helper()
	e.deploy(t, name, fmt.Sprintf(clusterManifest, name, field), r)
}

// deploy turns on self-healing only after the first sync. On a busy machine, Argo CD may otherwise sync again before its cache has the new
// object. With RespectIgnoreDifferences, a second sync takes the defaults of the CRD for fields from Git, and the Application never recovers.
func (e *env) deploy(t *testing.T, name, manifest string, r recipe) {
	t.Helper()
	e.commit(t, fmt.Sprintf("mkdir %[1]s; echo '%[2]s' >%[1]s/cluster.yaml", name, manifest))
	check(t, e.ApplyText(t.Context(), fmt.Sprintf(applicationManifest, name, e.Home, r.compareOptions, r.ignoredFields, r.syncOptions)))
	e.awaitSynced(t, name)
	e.Run(t, "kubectl -n argocd patch application "+name+` --type merge -p '{"spec": {"syncPolicy": {"automated": {"selfHeal": true}}}}'`)
}

func (e *env) createQueue(t *testing.T, name string) {
	e.Run(t, fmt.Sprintf("capmgr create queue %s --gpus %d", name, gpuLimit))
}

// autoscale sends the patch of Ray's autoscaler.
func (e *env) autoscale(t *testing.T, name string, replicas int) {
	e.Run(t, fmt.Sprintf(`kubectl -n research patch raycluster %s --type json `+
		`-p '[{"op": "replace", "path": "/spec/workerGroupSpecs/0/replicas", "value": %d}]'`, name, replicas))
}

func (e *env) loseWorker(t *testing.T, name string) {
	e.Run(t, "kubectl -n research delete $(kubectl get pods -A -o name --field-selector status.phase=Running -l "+workersOf(name)+" | tail -1)")
}

func workersOf(name string) string { return "ray.io/node-type=worker,ray.io/cluster=" + name }

func explain(name string) string { return "capmgr explain -n research raycluster/" + name }

// cluster returns the command that prints fields of a RayCluster.
func cluster(name, fields string) string {
	return fmt.Sprintf("kubectl -n research get raycluster %s -o jsonpath='%s'", name, fields)
}

// testAutoscaler checks that Ray's autoscaler keeps its replicas, and that the queue's limit holds.
func (e *env) testAutoscaler(t *testing.T, name string) {
	e.staysSynced(t, name, func() {
		e.autoscale(t, name, gpuLimit+2)
		e.AwaitPods(t, workersOf(name), gpuLimit, 2)
		e.loseWorker(t, name)
		e.AwaitPods(t, workersOf(name), gpuLimit, 2)
	})
	e.Expect(t, cluster(name, "{.spec..replicas} {.spec..maxReplicas}"), "5 10")
}

// testIgnoredSizes begins with a maxReplicas that capmgr has lowered, as earlier versions did. Argo CD would never restore it.
func (e *env) testIgnoredSizes(t *testing.T) {
	const name, annotate = "ignored", "kubectl -n research annotate raycluster ignored capmgr.io/lower-max-replicas"
	e.createQueue(t, name)
	e.deployCluster(t, name, autoscaled, ignoredSizes)
	e.staysSynced(t, name, func() {
		e.Run(t, annotate+"=true")
		e.Await(t, cluster(name, "{.spec..maxReplicas}"), "^3$")
	})
	e.Run(t, annotate+"-")
	e.testAutoscaler(t, name)
}

// testServerSideDiff has a cluster without Ray's autoscaler, whose replicas capmgr lowers.
func (e *env) testServerSideDiff(t *testing.T) {
	const name = "resized"
	e.createQueue(t, name)
	e.deployCluster(t, name, "", serverSideDiff)
	for _, replicas := range []int{gpuLimit + 2, gpuLimit - 1} {
		e.commit(t, fmt.Sprintf("sed -i 's/ replicas: .*/ replicas: %d/' resized/cluster.yaml", replicas))
		e.refresh(t, name)
		e.AwaitPods(t, workersOf(name), min(replicas, gpuLimit), 0)
		e.awaitSynced(t, name)
	}
}

const serviceManifest = `
apiVersion: ray.io/v1
kind: RayService
metadata: {name: served, labels: {kai.scheduler/queue: served, priorityClassName: train}}
spec:
  serveConfigV2: "applications: [{name: model, import_path: model.app}]"
  rayClusterConfig:
    suspend: false`

const urgentManifest = `
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: urgent, namespace: research, labels: {kai.scheduler/queue: served, priorityClassName: inference}}
spec:` + groups

// testPreemptedService preempts a RayService with suspend: false in Git twice. Nothing else suspends a service.
func (e *env) testPreemptedService(t *testing.T) {
	const name, pods = "served", "'kai.scheduler/queue=served,ray.io/cluster!=urgent'"
	e.Run(t, "capmgr create queue served --gpus 1")
	e.deploy(t, name, serviceManifest+strings.ReplaceAll(groups, "\n", "\n  "), recipe{})
	e.AwaitPods(t, pods, 2, 0)
	preempt := func(pendingPods int) {
		check(t, e.ApplyText(t.Context(), urgentManifest))
		e.AwaitPods(t, workersOf("urgent"), 1, 0)
		e.awaitSynced(t, name)
		e.AwaitPods(t, pods, 0, pendingPods)
		e.Await(t, "capmgr explain -n research rayservice/served", "WaitingForQuota")
		if pendingPods > 0 {
			e.Await(t, "capmgr explain -n research rayservice/served", `Argo\s+CD\s+undoes`)
		}
		e.Run(t, "kubectl -n research delete raycluster urgent")
		e.AwaitPods(t, pods, 2, 0)
	}
	preempt(0) // Argo CD resets the field of the RayService, but KubeRay does not copy it to an existing RayCluster.
	e.staysSynced(t, name, func() { preempt(2) })
	e.Await(t, "kubectl -n research events --for rayservice/served", "Argo CD undoes suspensions")
}

// testUndoneSuspension lets a cluster with suspend: false in Git reach its maximum runtime twice.
func (e *env) testUndoneSuspension(t *testing.T) {
	const name, pods = "expiring", "ray.io/cluster=expiring"
	awaitStopped := func() {
		e.Run(t, `kubectl -n research wait raycluster/expiring --timeout=15m --for=jsonpath='{.metadata.annotations.capmgr\.io/suspension}'`)
		e.Await(t, explain(name), `Argo\s+CD\s+keeps`)
		e.AwaitPods(t, pods, 0, 2)
	}
	e.deployCluster(t, name, "suspend: false", raysGuide)
	awaitStopped()
	e.staysSynced(t, name, func() {
		e.Run(t, "kubectl -n research annotate raycluster expiring capmgr.io/suspension-")
		awaitStopped()
	})
	e.Run(t, "kubectl annotate queue expiring capmgr.io/idle-policy-")
	e.commit(t, "sed -i /suspend/d expiring/cluster.yaml")
	e.awaitSynced(t, name)
	e.AwaitPods(t, pods, 2, 0)
}
