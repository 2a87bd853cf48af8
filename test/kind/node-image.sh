#!/usr/bin/env bash
# Builds an image for the node of kind, like `kind build node-image`, but without a registry: from Debian's packages and the
# programs of `tools/build.sh` and `tools/build.sh node`. The images of Kubernetes, KubeRay and KWOK are in it. It skips an image
# that exists.
#
#   test/kind/engine.sh test/kind/node-image.sh IMAGE
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
name=$1
if docker image inspect "$name" >/dev/null 2>&1; then
  exit
fi
echo "build      $name, the image of the node; this takes a minute"
bin=$PWD/_output/bin
node=$PWD/_output/kind/node images=$PWD/_output/kind/images
version=$("$bin/node/kubeadm" version --output short)
kind=$(GOWORK=off go -C tools/kind list -m -f '{{.Dir}}' sigs.k8s.io/kind)

# Each version takes a gigabyte.
docker image ls --quiet kindest/node | sort -u | xargs -r docker image rm --force >/dev/null
rm -rf "$node" "$images"
cp -a _output/kind/root "$node"

# The steps of kind's images/base/Dockerfile.
cp -r --no-preserve=mode,ownership "$kind/images/base/files/." "$node/"
chmod 755 "$node"/{usr/local/bin/*,kind/bin/*}
(cd "$node/lib/systemd/system" && rm -f multi-user.target.wants/* local-fs.target.wants/* basic.target.wants/* \
  sockets.target.wants/*{udev,initctl}* sysinit.target.wants/systemd-tmpfiles-setup.service)
rm -rf "$node"/{etc/systemd/system/*.wants/*,run/*,usr/bin/docker*,usr/sbin/dockerd}
echo ReadKMsg=no >>"$node/etc/systemd/journald.conf"
ln -sf /usr/lib/systemd/systemd "$node/sbin/init"
chroot "$node" systemctl --quiet enable kubelet containerd undo-mount-hacks
chroot "$node" systemctl --quiet mask systemd-binfmt
mkdir -p "$node"/etc/{kubernetes/{manifests,kubelet.conf.d},cni/net.d} "$node"/{opt/cni,kind/manifests}
ln -s /usr/bin/{containerd,ctr,containerd-shim-runc-v2} "$node/usr/local/bin/"
ln -s /usr/lib/cni "$node/opt/cni/bin"
chroot "$node" ctr oci spec |
  jq '.hooks.createContainer = [{path: "/kind/bin/mount-product-files.sh"}] | del(.process.rlimits)' \
    >"$node/etc/containerd/cri-base.json"

# By default, kubelets refuse control groups of version 1.
options='--runtime-cgroups=/system.slice/containerd.service --config-dir=/etc/kubernetes/kubelet.conf.d'
echo "KUBELET_EXTRA_ARGS=$options" >"$node/etc/default/kubelet"
cat >"$node/etc/kubernetes/kubelet.conf.d/10-cgroups.conf" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
YAML

install "$bin"/node/{kubeadm,kubelet} "$bin/kubectl" "$node/usr/bin/"
printf %s "$version" >"$node/kind/version"

# The network of a single node needs no routes. Its pods get the first range of kind's addresses. kind installs the manifest of a
# network, which must not be empty.
cat >"$node/etc/cni/net.d/10-ptp.conflist" <<JSON
{"cniVersion": "0.3.1", "name": "ptp", "plugins": [
  {"type": "ptp", "ipMasq": true, "ipam": {"type": "host-local", "dataDir": "/run/cni-ipam-state",
    "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[{"subnet": "10.244.0.0/24"}]]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "no-network", "namespace": "kube-system"}}' \
  >"$node/kind/manifests/default-cni.yaml"

# image NAME PROGRAM [PATH USER] makes an image of a static program, and of the files that are already in its directory.
names=()
image() {
  local dir=$images/${2##*/} path=${3:-/usr/local/bin/${2##*/}}
  install -D "$2" "$dir$path"
  tar -C "$dir" -c . | docker import --change "ENTRYPOINT [\"$path\"]" --change "USER ${4:-0}" - "$1" >/dev/null
  names+=("$1")
}

# kube-proxy needs iptables with its extensions and their libraries.
mkdir -p "$images"/kube-proxy/{run,tmp,usr/sbin}
extensions=(/usr/sbin/xtables-nft-multi "$node"/usr/lib/x86_64-linux-gnu/xtables/*.so)
libraries=$(chroot "$node" ldd "${extensions[@]#"$node"}" | sed -nE 's,.*\s/(lib\S*) \(.*,\1,p' | sort -u)
# shellcheck disable=SC2086 # one path per word
(cd "$node" && cp -L --parents $libraries "${extensions[@]/#*\/usr/usr}" "$images/kube-proxy/")
for program in {iptables,ip6tables}{,-save,-restore}; do
  ln -s xtables-nft-multi "$images/kube-proxy/usr/sbin/$program"
done

CGO_ENABLED=0 GOWORK=off go build -trimpath -ldflags '-s -w' -o "$bin/node/pause" ./test/conformance/kubelet/pause
image "$(sed -n 's/.*sandbox_image = "\(.*\)"/\1/p' "$node/etc/containerd/config.toml")" "$bin/node/pause"
kubernetes=$("$bin/node/kubeadm" config images list --kubernetes-version "$version" 2>/dev/null)
for program in "$bin"/{etcd,kube-apiserver,kube-controller-manager} "$bin"/node/{coredns,kube-proxy,kube-scheduler}; do
  image "$(grep "/${program##*/}:" <<<"$kubernetes")" "$program"
done
image "$(sed -n 's/.*image: \(.*kwok:.*\)/\1/p' deploy/kind/cloud.yaml)" "$bin/kwok"
mkdir -p "$images/busybox/bin"
ln -s busybox "$images/busybox/bin/sh"
ln -s busybox "$images/busybox/bin/sleep"
image "$(sed -n 's/.*image: //p' deploy/kind/batch.yaml)" "$node/bin/busybox" /bin/busybox
image "$("$bin/kubectl" kustomize deploy/kind/kuberay | sed -n 's/.*image: //p')" "$bin/kuberay-operator" /manager 65532

# The variable keeps systemd from mounting control groups of version 2, which all containers share.
base=$(tar -C "$node" -c . |
  docker import --change 'ENV container=docker SYSTEMD_PROC_CMDLINE=systemd.legacy_systemd_cgroup_controller=1' -)
docker rm --force node-build >/dev/null 2>&1 || true
# Only containerd itself can add images to its store.
docker run --detach --name node-build "$base" sh -c 'containerd & sleep infinity' >/dev/null
until docker exec node-build ctr version >/dev/null 2>&1; do sleep 0.2; done
docker save "${names[@]}" |
  docker exec --interactive node-build ctr --namespace k8s.io images import --all-platforms --no-unpack --digests - >/dev/null
docker exec node-build pkill -x containerd
docker commit --change 'ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]' --change 'CMD []' node-build "$name" >/dev/null
docker rm --force node-build >/dev/null
docker image rm "${names[@]}" >/dev/null
rm -rf "$node" "$images"
