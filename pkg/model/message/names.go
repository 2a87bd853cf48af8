package message

// Object is something that not every reader may see. With only a Namespace, it stands for whatever happens in that
// namespace.
type Object struct {
	Kind      string `json:"kind,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
}

// These kinds of objects belong to no namespace.
const (
	QueueKind = "Queue"
	NodeKind  = "Node"
)

// Name returns the name of an object. Readers who may not see the object get the placeholder.
func Name(o Object, name, placeholder string) Text {
	return Text{full: name, structure: &restricted{o, true, Plain(name), Plain(placeholder)}}
}

// OtherWorkload is the placeholder for a workload.
const OtherWorkload = "a workload of another namespace"

// Workload returns the name of a workload.
func Workload(o Object, name string) Text { return Name(o, name, OtherWorkload) }

// QueueName returns the bare name of a queue.
func QueueName(name string) Text {
	return Name(Object{Kind: QueueKind, Name: name}, name, "another queue")
}

// Queue returns "queue team-a".
func Queue(name string) Text { return Format("queue %s", QueueName(name)).Or(Plain("another queue")) }

// NodeName returns the bare name of a node.
func NodeName(name string) Text { return Name(Object{Kind: NodeKind, Name: name}, name, "a node") }

// Node returns "node gpu-1".
func Node(name string) Text { return Format("node %s", NodeName(name)).Or(Plain("a node")) }

// NodeUsedBy is like Node, for a node on which a namespace has or had pods. The users of that namespace know its name,
// even after the node or their pods have gone.
func NodeUsedBy(namespace, name string) Text {
	return Format("node %s", NodeName(name)).Or(Private(namespace, Plain("node "+name)).Or(Plain("a node")))
}

// Private returns a text that only the users of a namespace can see. Use it for what other components say about the objects in that
// namespace, because such errors may name anything in it.
func Private(namespace string, t Text) Text { return only(Object{Namespace: namespace}, t) }

// ForOperators returns a text that is shown only to readers who may list all nodes. Use it for the costs, the cloud and the
// configuration of the whole cluster.
func ForOperators(t Text) Text { return only(Object{Kind: NodeKind}, t) }

// ForQueue returns a text that is shown only to readers who may see a queue.
func ForQueue(name string, t Text) Text { return only(Object{Kind: QueueKind, Name: name}, t) }

func only(subject Object, t Text) Text {
	return Text{full: t.full, structure: &restricted{subject: subject, shown: t}}
}
