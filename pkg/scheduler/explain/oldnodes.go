package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// LimitOfSuccessor names the limit that keeps a node from being replaced.
func LimitOfSuccessor(l *limits.Exceeded) message.Text { return allowanceText(l).Capitalized() }
