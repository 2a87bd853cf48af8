// Package v1alpha1 contains capmgr's API: the configuration file (CapacityManagerConfiguration), the custom resources
// CapacityRequest and GPUNode, and the keys of labels, annotations and taints. Use ParseConfig to read a configuration
// file.
//
// +kubebuilder:object:generate=true
// +groupName=capmgr.io
package v1alpha1
