package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// GPUNode describes the GPUs of the Node with the same name. Only capmgr-agent on that node writes it.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Cluster,categories=capmgr
// +kubebuilder:printcolumn:name=GPU,type=string,JSONPath=.gpus[0].model
// +kubebuilder:printcolumn:name=Driver,type=string,JSONPath=.driverVersion
// +kubebuilder:printcolumn:name=Problem,type=string,JSONPath=.problem
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=.metadata.creationTimestamp
type GPUNode struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	GPUNodeReport `json:",inline"`
}

// GPUNodeList is a list of GPUNodes.
//
// +kubebuilder:object:root=true
type GPUNodeList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []GPUNode `json:"items"`
}

// GPUNodeReport is what capmgr-agent reads from NVIDIA's driver.
type GPUNodeReport struct {
	// DriverVersion is the version of NVIDIA's driver, such as 580.95.05.
	//
	// +kubebuilder:validation:MaxLength=80
	DriverVersion string `json:"driverVersion,omitempty"`

	// DriverError explains why the driver cannot be used. While it is set, gpus lists the GPUs as they were last read.
	//
	// +kubebuilder:validation:MaxLength=1024
	DriverError string `json:"driverError,omitempty"`

	// DriverErrorSince is the time since which the driver has been continuously unusable.
	DriverErrorSince *metav1.Time `json:"driverErrorSince,omitempty"`

	// GPUs are the GPUs of the node, including any that the driver no longer finds.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=uuid
	GPUs []GPU `json:"gpus,omitempty"`

	// ActivePods are the UIDs of the pods whose processes used a GPU in the last ten minutes.
	//
	// +kubebuilder:validation:MaxItems=1024
	// +kubebuilder:validation:items:Type=string
	// +kubebuilder:validation:items:MaxLength=64
	// +listType=set
	ActivePods []types.UID `json:"activePods,omitempty"`

	// Utilization says how busy the pods kept the GPUs in the last minute. It is missing if that is unknown.
	Utilization *GPUUtilization `json:"utilization,omitempty"`

	// BootID identifies the current boot of the node. An unhealthy GPU stays unhealthy until the node reboots.
	//
	// +kubebuilder:validation:MaxLength=64
	BootID string `json:"bootID,omitempty"`

	// Problem is the first problem that was found with the driver or a GPU. kubectl get shows it.
	//
	// +kubebuilder:validation:MaxLength=1024
	Problem string `json:"problem,omitempty"`
}

// GPUUtilization says how busy the pods of a node keep its GPUs.
type GPUUtilization struct {
	// Pods has the utilization by the UID of the pod, in percent of one GPU. Pods that used no GPU are left out.
	//
	// +kubebuilder:validation:MaxProperties=1024
	Pods map[string]int32 `json:"pods,omitempty"`
}

// GPU is a GPU of a node.
type GPU struct {
	// UUID is the unique ID of the GPU, such as GPU-5d8c1e4f-….
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=96
	UUID string `json:"uuid"`

	// Model is the product name of the GPU, such as NVIDIA A10G.
	//
	// +kubebuilder:validation:MaxLength=96
	Model string `json:"model,omitempty"`

	// Memory is the total memory of the GPU.
	Memory resource.Quantity `json:"memory,omitempty,omitzero"`

	// MIGEnabled is true if the GPU is divided into MIG instances.
	MIGEnabled bool `json:"migEnabled,omitempty"`

	// NVLinkPeers are the UUIDs of the GPUs that are connected to this GPU by NVLink.
	//
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=96
	// +listType=set
	NVLinkPeers []string `json:"nvlinkPeers,omitempty"`

	// Problem explains why no pod should use the GPU. It is empty if the GPU is healthy.
	//
	// +kubebuilder:validation:MaxLength=1024
	Problem string `json:"problem,omitempty"`

	// Recovery is the action that an unhealthy GPU needs: Reset, Reboot, Replace, Drain or Investigate.
	Recovery GPURecovery `json:"recovery,omitempty"`

	// Slowdown explains why a healthy GPU has been running below its normal speed for at least a minute, such as "too
	// hot".
	//
	// +kubebuilder:validation:MaxLength=1024
	Slowdown string `json:"slowdown,omitempty"`
}

// GPURecovery is the action that an unhealthy GPU needs. Earlier versions of the agent do not report it.
//
// +kubebuilder:validation:MaxLength=32
type GPURecovery string

// The values of GPURecovery.
const (
	RecoveryReset       GPURecovery = "Reset"       // The GPU must be reset.
	RecoveryReboot      GPURecovery = "Reboot"      // The node must be rebooted.
	RecoveryReplace     GPURecovery = "Replace"     // The hardware is defective.
	RecoveryDrain       GPURecovery = "Drain"       // The programs on the GPU must end first.
	RecoveryInvestigate GPURecovery = "Investigate" // The cause is unknown, and may be a program.
)
