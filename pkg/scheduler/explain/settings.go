package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Setting names the field that sets a limit, and where that field is.
func Setting(e *limits.Exceeded) message.Text {
	if e.ExceedsReservation() {
		return reservationSetting(e)
	}
	if e.Kind == limits.MaxNodesOfGroup {
		if e.ProviderLimit != "" {
			return message.Format("the number of nodes of node group %s under %s", e.Group.Name, e.ProviderLimit)
		}
		if e.Group.MaxIsReserved {
			return reservationSetting(e)
		}
		if e.Group.MaxIsOfCloud {
			return message.Plain("the maximum size of the Auto Scaling group of node group " + e.Group.Name)
		}
		return message.Format("maxNodes of node group %s in the configuration", e.Group.Name)
	}
	field := e.Kind.Field()
	if e.Kind.IsPerGroup() {
		field += "." + e.Group.Name
	}
	return settingIn(e.Source, e.Queue, field)
}

func reservationSetting(e *limits.Exceeded) message.Text {
	return message.Plain("the size of the capacity reservation of node group " + e.Group.Name)
}

// settingIn says where a field of a queue's limits is set. Without a queue, the field is one of the cluster's limits.
func settingIn(s limits.Source, queue, field string) message.Text {
	switch {
	case queue == "":
		return message.Format("limits.%s in the configuration", field)
	case s == limits.InAnnotation:
		return message.Format("%s in the annotation capmgr.io/scaling of %s", field, message.Queue(queue))
	case s == limits.InBudgetAnnotation:
		return message.Format("the annotation capmgr.io/max-monthly-cost of %s", message.Queue(queue))
	case s == limits.InDefaults:
		return message.Format("defaults.scaling.%s in the configuration", field)
	}
	return message.Format("scaling.%s of %s in the configuration", field, message.Queue(queue))
}
