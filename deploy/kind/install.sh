#!/usr/bin/env bash
# Installs capmgr, KubeRay and a fake AWS in a kind cluster, which it creates if there is none. `make kind` builds what this needs.
#
#   KIND_NODE_IMAGE=image  sets the image of the node
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
PATH=$PWD/_output/bin:$PATH

step() { printf '%3d s  %s\n' "$SECONDS" "$*"; }
# The current context may have been changed since the cluster was created.
kubectl() { command kubectl --context kind-capmgr "$@"; }
apply() { kubectl apply --server-side --output name "$@" >/dev/null; }

step 'create the cluster'
if ! kind get clusters --quiet | grep -qx capmgr; then
  kind create cluster --config deploy/kind/cluster.yaml --wait 2m ${KIND_NODE_IMAGE:+--image "$KIND_NODE_IMAGE"}
fi
# kind removes this taint in a cluster with a single node. Restore it, so that Ray pods run only on simulated nodes and
# pull no images.
kubectl taint node capmgr-control-plane --overwrite node-role.kubernetes.io/control-plane:NoSchedule >/dev/null

step 'load the images'
for program in fakeaws fakedashboard; do
  tar -C _output/image -c $program | docker import --change "ENTRYPOINT [\"/$program\"]" - $program:dev >/dev/null
  kind load docker-image --quiet --name capmgr $program:dev
  docker image rm $program:dev >/dev/null
done
for program in capmgr capmgr-agent; do
  kind load image-archive --quiet --name capmgr _output/$program-docker.tar
done

step 'install KubeRay and the fake AWS'
apply -k deploy/kind/kuberay
apply -f deploy/kind/cloud.yaml
stages=(_output/share/kwok/stages/*/*.yaml deploy/kind/gpu-holder.yaml)
kubectl -n capmgr-system create configmap kwok "${stages[@]/#/--from-file=}" --dry-run=client --output yaml | apply -f -

step 'install capmgr'
# The chart's Job makes the API server trust the webhook. Until it has finished, Ray pods are not assigned to capmgr.
helm upgrade --install capmgr deploy/chart --kube-context kind-capmgr --namespace capmgr-system --wait \
  --wait-for-jobs --values deploy/kind/values.yaml --set-file config=deploy/kind/config.yaml >/dev/null
apply -f deploy/kind/queues.yaml
kubectl rollout status --timeout 3m deployment/kuberay-operator >/dev/null
