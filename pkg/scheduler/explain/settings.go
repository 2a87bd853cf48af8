package explain

import "github.com/capmgr/capmgr/pkg/scaling"

// Setting returns the field of the limit, and where it is set.
func Setting(e *scaling.ExceededLimit) string {
	var field string
	switch e.Kind {
	case scaling.MaxNodesOfGroup:
		if e.Group.MaxIsReserved {
			return "the size of the capacity reservation of node group " + e.Group.Name
		}
		if e.Group.MaxIsOfCloud {
			return "the maximum size of the Auto Scaling group of node group " + e.Group.Name
		}
		return "maxNodes of node group " + e.Group.Name + " in the configuration"
	case scaling.MaxNodesOfCluster:
		field = "maxNodes"
	case scaling.MaxNodesOfQueue:
		field = "maxNodes." + e.Group.Name
	case scaling.MaxNewNodesPerHour:
		field = "maxNewNodesPerHour"
	case scaling.MaxHourlyCost:
		field = "maxHourlyCost"
	case scaling.MaxGPUsOfQueue, scaling.NotConfigured:
		field = "maxGPUs"
	}
	return settingIn(e.Source, e.Queue, field)
}

// settingIn says where a field of the limits of a queue is set; without a queue, of those of the cluster.
func settingIn(s scaling.Source, queue, field string) string {
	switch {
	case queue == "":
		return "limits." + field + " in the configuration"
	case s == scaling.InAnnotation:
		return field + " in the annotation capmgr.io/scaling of queue " + queue
	case s == scaling.InDefaults:
		return "defaults.scaling." + field + " in the configuration"
	}
	return "scaling." + field + " of queue " + queue + " in the configuration"
}
