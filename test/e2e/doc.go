// Package e2e has end-to-end tests on a local control plane: etcd, kube-apiserver, kube-controller-manager, the KubeRay
// operator and capmgr with its own service account. KWOK simulates nodes and pods, and package fakeaws the cloud.
//
// Tests that stop the API server or the manager have a control plane of their own. The others share one, and have their
// own node groups, queues and namespaces.
//
// A test judges only its own objects, and waits for conditions that last: the machine may be busy, and a state that
// passes may be missed. After all tests, checkPermissions compares the audit logs with the roles of capmgr's service
// account.
package e2e
