#!/usr/bin/env bash
# Runs deploy/kind and checks it. docker must reach an engine.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
export KUBECONFIG=$PWD/_output/kind/kubeconfig PATH=$PWD/_output/bin:$PATH
mkdir -p "${KUBECONFIG%/*}"

fail() {
  echo "FAIL       $1" >&2
  kubectl get nodes,pods,rayclusters,capacityrequests --all-namespaces --output wide >&2 2>/dev/null || true
  kubectl -n capmgr-system logs deployment/capmgr --tail 50 >&2 2>/dev/null || true
  exit 1
}
pass() { printf 'ok %5d s %s\n' "$SECONDS" "$1"; }

trap 'kind delete cluster --quiet --name capmgr' EXIT
kind delete cluster --quiet --name capmgr # of a run that was killed

# section runs the commands in a section of the guide, and compares their output with it.
section() { follow docs/start/try.md "$1" || fail "the section \"$1\" of docs/start/try.md"; }

deploy/kind/up.sh || fail 'deploy/kind/up.sh failed'
pass 'the RayCluster runs'

bought=nvidia.com/gpu.product
workers=$(kubectl get pods --selector ray.io/node-type=worker --output 'jsonpath={.items[*].spec.nodeName}')
nodes=$(kubectl get nodes --selector $bought --output 'jsonpath={.items[*].metadata.name}')
for worker in $workers; do
  [[ " $nodes " == *" $worker "* ]] || fail "a worker runs on the node $worker, and not on one of $nodes"
done
(($(wc -w <<<"$workers") == 4)) || fail "4 workers should be bound, but these nodes have one: $workers"
pass "its workers run on nodes that capmgr launched: $nodes"

section 'Watch capmgr buy and release nodes'
pass 'capmgr terminates the nodes of a RayCluster and launches others'

# With KubeRay's integration for KAI Scheduler, RayJobs in this mode would not start.
kubectl create --filename deploy/kind/rayjob.yaml >/dev/null
kubectl wait rayjob/evaluate --for 'jsonpath={.status.jobStatus}=RUNNING' --timeout 5m >/dev/null || fail 'the RayJob does not run'
[[ $(kubectl get pods --selector job-name=evaluate --output 'jsonpath={.items[*].spec.schedulerName}') == capmgr ]] ||
  fail 'capmgr does not schedule the pod that submits the RayJob'
pass 'a RayJob in the default mode runs'

status=$(capmgr status) || fail 'capmgr status does not reach the manager'
[[ $status == *'Started train on 4 GPUs'* ]] || fail "capmgr status does not show the RayCluster: $status"
pass 'capmgr status reaches the manager through the API server'

# The exit status is not 0 after a warning. Without a region, doctor leaves the developer's own AWS account alone.
report=$(AWS_REGION='' AWS_DEFAULT_REGION='' AWS_PROFILE='' AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null capmgr doctor) || true
echo "$report"
grep --quiet '^ok  *manager' <<<"$report" || fail 'capmgr doctor does not find the manager'
! grep --quiet '^error' <<<"$report" || fail 'capmgr doctor reports an error'
pass 'capmgr doctor reports no error for the chart with the agent'

# processes prints the number of processes on the real node that pods with fake GPUs have started.
processes() { docker exec capmgr-control-plane pgrep --count --full 'sleep 3600' || true; }

section 'Share a GPU'
pass 'two pods share a GPU, and a third one has half of another'

section 'Run a Job as a gang'
gpus=$(kubectl logs --selector job-name=batch | grep --only-matching 'GPU-[A-Z0-9-]*' | sort --unique)
(($(wc -l <<<"$gpus") == 4 && $(processes) == 2)) || fail "2 pods with 2 GPUs each run $(processes) processes, and have these GPUs: $gpus"
pass 'two pods run on the real node, and each has two fake GPUs'

section 'Preempt the Job'
(($(processes) == 1)) || fail "$(processes) processes run, and not only that of the pod with the higher priority"
pass 'a pod with a higher priority has their GPUs, and their processes have ended'

section 'Simulate a GPU failure'
pass 'the kubelet no longer offers a GPU that is unhealthy'

section 'Run your own workloads'
kubectl delete --filename deploy/kind/rayjob.yaml >/dev/null
kubectl wait pods --selector job-name=batch --for delete --timeout 5m >/dev/null || fail 'pods of the Job remain'
(($(processes) == 0)) || fail "$(processes) processes remain"
kubectl wait nodes --selector $bought --for delete --timeout 5m >/dev/null || fail 'nodes remain without work'
[[ -z $(kubectl get capacityrequests --all-namespaces --output name) ]] || fail 'a CapacityRequest remains without work'
pass 'capmgr terminated the nodes, and no process remains'

kind delete cluster --quiet --name capmgr
[[ -z $(docker ps --all --quiet --filter label=io.x-k8s.kind.cluster=capmgr) ]] || fail 'containers of the cluster remain'
pass 'deleted the cluster'
