// Package operators tests capmgr with the real operators of JobSet, LeaderWorkerSet, Kubeflow Trainer and MPIJob, and
// with their webhooks. They run on the local control plane, where KWOK simulates the nodes and their pods.
//
// The tests share one cluster. Each test has its own namespace, queue and nodes. No kube-scheduler runs, so a pod
// that names it stays pending until a test binds it.
//
// `make test-operators` runs the tests of JobSet and LeaderWorkerSet, and `make test-kubeflow` runs the others.
package operators
