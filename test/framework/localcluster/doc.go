// Package localcluster runs a Kubernetes control plane as child processes: etcd, kube-apiserver and
// kube-controller-manager, and optionally the KubeRay operator and KWOK, which simulates nodes and pods. `make tools`
// builds the programs.
//
// All programs listen on 127.0.0.1. etcd has no authentication, so other users of the machine can access it. Linux
// only.
package localcluster
