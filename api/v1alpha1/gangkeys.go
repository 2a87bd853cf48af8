package v1alpha1

// Labels and annotations of KAI Scheduler that capmgr reads for PodGroups and segments.
const (
	// PodGroupAnnotation, on a pod, is the name of its PodGroup of KAI Scheduler. A pod with an owner also needs
	// SkipPodGrouperAnnotation.
	PodGroupAnnotation = "pod-group-name"
	// SkipPodGrouperAnnotation, on a pod or its owner, is "true" if the gang of the pod is the PodGroup that it names.
	SkipPodGrouperAnnotation = "kai.scheduler/skip-podgrouper"
	// SubGroupLabel, on a pod, is the name of its subgroup in its PodGroup.
	SubGroupLabel = "kai.scheduler/subgroup-name"
	// SegmentSizeAnnotation, on a pod template, divides its pods into segments of that many, by their index.
	SegmentSizeAnnotation = "kai.scheduler/segment-size"
	// SegmentRequiredAnnotation, on a pod template, is a level of the Topology. The pods of each segment run in one
	// domain of that level.
	SegmentRequiredAnnotation = "kai.scheduler/segment-topology-required-placement"
	// SegmentPreferredAnnotation, on a pod template, is a level of the Topology. The pods of each segment run in as few
	// domains of that level as possible.
	SegmentPreferredAnnotation = "kai.scheduler/segment-topology-preferred-placement"
)
