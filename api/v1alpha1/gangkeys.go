package v1alpha1

// Labels and annotations of KAI Scheduler that capmgr reads for PodGroups and segments.
const (
	// PodGroupAnnotation, on a pod, is the name of the KAI Scheduler PodGroup that the pod belongs to. If the pod has
	// an owner, it also needs SkipPodGrouperAnnotation.
	PodGroupAnnotation = "pod-group-name"
	// SkipPodGrouperAnnotation, on a pod or its owner, is "true" to group the pod by the PodGroup that it names, rather
	// than by its owner.
	SkipPodGrouperAnnotation = "kai.scheduler/skip-podgrouper"
	// SubGroupLabel, on a pod, is the name of the pod's subgroup within its PodGroup.
	SubGroupLabel = "kai.scheduler/subgroup-name"
	// SegmentSizeAnnotation, on a pod template, is the number of pods in each segment. Pods are assigned to segments by
	// their index.
	SegmentSizeAnnotation = "kai.scheduler/segment-size"
	// SegmentRequiredAnnotation, on a pod template, is a level of the Topology. The pods of each segment run in one
	// domain of that level.
	SegmentRequiredAnnotation = "kai.scheduler/segment-topology-required-placement"
	// SegmentPreferredAnnotation, on a pod template, is a level of the Topology. The pods of each segment run in as few
	// domains of that level as possible.
	SegmentPreferredAnnotation = "kai.scheduler/segment-topology-preferred-placement"
)
