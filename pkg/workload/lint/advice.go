package lint

import (
	"github.com/capmgr/capmgr/api/spelling"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// AdviceAmong returns the advice of a status. If the gang's queue does not exist, the advice begins with the most similar of the
// given queues, for readers who may see that queue. Comparing all names is too slow to be done for the statuses of every cycle.
func AdviceAmong(queues []string, s *plan.Status) message.Text {
	if s.Reason != plan.QueueNotFound || s.Queue == "" {
		return s.Advice
	}
	near := spelling.Nearest(s.Queue, queues)
	if near == "" || near == s.Queue {
		return s.Advice
	}
	return message.Join(" ", message.Format("Did you mean %s?", message.QueueName(near)).Optional(), s.Advice)
}
