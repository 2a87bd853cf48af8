package overview

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// workload mentions a workload in a text. Pages show only its name, because the name links to the details.
func workload(o snapshot.ObjectRef) message.Text { return message.Workload(o.Object(), o.Name) }

// pod names a pod that belongs to no workload of capmgr, and so has no page.
func pod(p *snapshot.Pod) message.Text {
	return message.Private(p.Namespace, message.Format("pod %s/%s", p.Namespace, p.Name)).Or(message.Plain("a pod of another namespace"))
}

// forOperators is like message.Format, but only operators see the text. It is meant for the costs, the cloud and the
// configuration of the whole cluster.
func forOperators(format string, args ...any) message.Text {
	return message.ForOperators(message.Format(format, args...))
}

// statusText turns part of a workload's status into a sentence that only users of the workload's namespace may read.
func statusText(s *plan.Status, text message.Text) message.Text {
	return message.Private(s.Gang.Namespace, text.Capitalized())
}
