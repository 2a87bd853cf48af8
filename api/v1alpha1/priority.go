package v1alpha1

// These are the names and values of the PriorityClasses in deploy/chart. They match KAI Scheduler's classes, so that
// manifests written for KAI Scheduler keep their priority.
const (
	// PriorityClassTrain is for training workloads, and is the default for Ray workloads.
	PriorityClassTrain = "train"
	// PriorityTrain is the value of PriorityClassTrain.
	PriorityTrain = 50
	// PriorityClassBuildPreemptible is for preemptible interactive workloads.
	PriorityClassBuildPreemptible = "build-preemptible"
	// PriorityBuildPreemptible is the value of PriorityClassBuildPreemptible.
	PriorityBuildPreemptible = 75
	// PriorityClassBuild is for non-preemptible interactive workloads.
	PriorityClassBuild = "build"
	// PriorityBuild is the value of PriorityClassBuild.
	PriorityBuild = 100
	// PriorityClassInference is for serving.
	PriorityClassInference = "inference"
	// PriorityInference is the value of PriorityClassInference.
	PriorityInference = 125

	// NonPreemptiblePriority is the lowest priority at which workloads are non-preemptible. Such workloads must fit
	// within the quota of their queue.
	NonPreemptiblePriority = 100
)
