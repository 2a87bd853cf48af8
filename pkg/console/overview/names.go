package overview

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// workload names a workload. Pages use only its name, because it is a link.
func workload(o snapshot.ObjectRef) message.Text { return message.Workload(o.Object(), o.Name) }

// pod names a pod that belongs to no workload of capmgr, and so has no page.
func pod(p *snapshot.Pod) message.Text {
	return message.Private(p.Namespace, message.Format("pod %s/%s", p.Namespace, p.Name)).Or(message.Plain("a pod of another namespace"))
}

// forOperators is like message.Format, for the costs, the cloud or the configuration of the whole cluster.
func forOperators(format string, args ...any) message.Text {
	return message.ForOperators(message.Format(format, args...))
}

// statusText is a part of the status of a workload as a sentence. Only the workload's namespace may read it.
func statusText(s *plan.Status, text message.Text) message.Text {
	return message.Private(s.Gang.Namespace, text.Capitalized())
}
