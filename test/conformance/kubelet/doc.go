// Package kubelet runs a RayCluster, a device plugin and a DRA driver on a kubelet with containerd, next to the local
// control plane. The image has the Python of this machine, and the GPUs of the node are not real. Run it with `make
// test-kubelet`; otherwise the tests are skipped.
package kubelet
