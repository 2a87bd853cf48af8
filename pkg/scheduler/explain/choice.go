package explain

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// choiceText says why a gang gets its capacity in one way and not in another. It is empty if there was only one way.
func choiceText(r *facts.Result) message.Text {
	switch c := r.Choice; {
	case r.LaterVictims != nil:
		return message.Plain("new nodes alone are not enough, so other work is evicted when they are usable")
	case c == nil:
		return message.Text{}
	case c.Evicting < c.Waiting:
		return message.Format("evicting costs about %s, and waiting for new nodes would cost %s", estimate(c.Evicting), estimate(c.Waiting))
	default:
		return message.Format("waiting for new nodes costs about %s, and evicting other work would cost %s",
			estimate(c.Waiting), estimate(c.Evicting))
	}
}

func estimate(dollars float64) string { return fmt.Sprintf("$%.2f", dollars) }
