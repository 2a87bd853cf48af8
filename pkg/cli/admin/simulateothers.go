package admin

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// otherSystemsOptions are the flags of capmgr simulate that configure the systems with which capmgr is compared.
type otherSystemsOptions struct {
	idleTime, spot  string
	placeholderGPUs int
}

func (o *otherSystemsOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.idleTime, "others-idle-time", "",
		"how long the other systems keep empty nodes (default: their own defaults, or scaleDownAfterIdle if it is not 5m)")
	f.IntVar(&o.placeholderGPUs, "others-placeholder-gpus", 0, "let the other systems keep this many GPUs free with placeholder pods")
	f.StringVar(&o.spot, "others-spot", "",
		"when jobs select Spot instances in the other systems: always, never, or checkpoints (default: they get the cheapest GPUs)")
}

// apply checks the flags, and sets them in a replay whose cloud is already set.
func (o *otherSystemsOptions) apply(r *replay.Replay) error {
	const maxPlaceholderGPUs, maxIdleTime = 1000, 7 * 24 * time.Hour
	if o.placeholderGPUs < 0 || o.placeholderGPUs > maxPlaceholderGPUs {
		return fmt.Errorf("--others-placeholder-gpus must be from 0 to %d; got %d", maxPlaceholderGPUs, o.placeholderGPUs)
	}
	r.Baselines = replay.BaselineSettings{OwnDefaults: true, PlaceholderGPUs: o.placeholderGPUs, Spot: replay.SpotRule(o.spot)}
	switch r.Baselines.Spot {
	case "", replay.NeverSpot:
	case replay.AlwaysSpot, replay.SpotWithCheckpoints:
		if len(r.SpotLifetimes) == 0 {
			return fmt.Errorf("--others-spot %s needs Spot instances; name their node group with --spot, such as workers=1d", o.spot)
		}
	default:
		return fmt.Errorf("unknown --others-spot %q: always, never or checkpoints", o.spot)
	}
	if o.idleTime == "" {
		return nil
	}
	idleTime, err := v1alpha1.ParseDuration(o.idleTime)
	if err != nil || idleTime < 0 || idleTime > maxIdleTime {
		return fmt.Errorf("--others-idle-time must be a duration from 0s to 7d; got %q", o.idleTime)
	}
	r.Baselines.IdleTime = &idleTime
	return nil
}
