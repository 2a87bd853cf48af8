// Package v1alpha1 contains capmgr's API: the configuration file (CapacityManagerConfiguration), the custom resources
// CapacityRequest and GPUNode, and the keys of labels, annotations and taints. Package config reads configuration
// files.
//
// +kubebuilder:object:generate=true
// +groupName=capmgr.io
package v1alpha1
