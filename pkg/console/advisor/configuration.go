package advisor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// raiseIn raises a limit in a configuration. It leaves the limits of the cloud alone, so a simulation still meets them.
func raiseIn(config *v1alpha1.Config, r limits.Raise) {
	var section any = &config.Limits
	value := r.Value()
	switch {
	case r.Kind == limits.MaxNodesOfGroup:
		k := slices.IndexFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Name == r.Group.Name })
		if k < 0 {
			return
		}
		section = &config.NodeGroups[k]
	case r.Kind.IsPerGroup():
		section, value = scalingOf(config, r), fmt.Sprintf("{%q: %s}", r.Group.Name, value)
	case r.Queue != "":
		section = scalingOf(config, r)
	}
	// Decoding keeps all other fields. If the configuration cannot hold the value, the simulation shows that the change does not help.
	_ = json.Unmarshal(fmt.Appendf(nil, "{%q: %s}", r.Kind.Field(), value), section)
}

// scalingOf returns the entry that has the limit of a queue. It adds one for a queue that may not buy anything yet.
func scalingOf(config *v1alpha1.Config, r limits.Raise) *v1alpha1.Scaling {
	if r.Source == limits.InDefaults {
		return cmp.Or(config.Defaults.Scaling, &v1alpha1.Scaling{})
	}
	if config.Queues == nil {
		config.Queues = map[string]v1alpha1.QueueConfiguration{}
	}
	queue := config.Queues[r.Queue]
	queue.Scaling = cmp.Or(queue.Scaling, &v1alpha1.Scaling{})
	config.Queues[r.Queue] = queue
	return queue.Scaling
}
