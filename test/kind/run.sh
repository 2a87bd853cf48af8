#!/usr/bin/env bash
# Builds what deploy/kind needs, and runs a script with a Docker engine. Without Docker, it uses the engine of Debian.
#
#   test/kind/run.sh SCRIPT
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."

fail() {
  echo "cannot run deploy/kind: Docker does not answer, and to run without it, $1" >&2
  exit 1
}

if docker info >/dev/null 2>&1; then
  make kind
  exec "$1"
fi

[[ $(uname -sm) == 'Linux x86_64' ]] || fail "this must be Linux on amd64, not $(uname -sm)"
[[ $(id -u) == 0 ]] || fail 'you must be root'
[[ -w /sys/fs/cgroup/memory ]] || fail 'this machine must have control groups of version 1, which can be written'
unshare --mount --net --pid --ipc --uts --cgroup --fork --mount-proc true 2>/dev/null || fail 'root must be able to create namespaces'
for program in debootstrap ip jq setpriv; do
  command -v "$program" >/dev/null || fail "$program is missing; on Debian: apt-get install debootstrap iproute2 jq util-linux"
done
make kind tools
tools/build.sh node | { grep -v ': up to date$' || true; }
# The image of the node depends on these files.
inputs=(test/kind/{node-image.sh,runc} deploy/kind/batch.yaml _output/stamps/{etcd,kind,kube*,kwok,node/*})
KIND_NODE_IMAGE=kindest/node:$(cat "${inputs[@]}" | sha256sum | head -c 12)
# The cluster ends with the engine, so that ~/.kube/config needs no context for it.
export KIND_NODE_IMAGE KUBECONFIG=$PWD/_output/kind/kubeconfig
# shellcheck disable=SC2016 # The inner shell expands the variables.
exec test/kind/engine.sh bash -c 'test/kind/node-image.sh "$KIND_NODE_IMAGE" && exec "$0"' "$1"
