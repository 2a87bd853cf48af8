package snapshot

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// Object returns the object as the subject of a message.
func (o ObjectRef) Object() message.Object {
	return message.Object{Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

// Mention returns the name of a workload for a message, in the form of String.
func (o ObjectRef) Mention() message.Text { return message.Workload(o.Object(), o.String()) }

// ParseObjectRef is the inverse of ObjectRef.String. That form is the key under which a workload is remembered after it
// has gone, for example in the saved state. The result has no API version and no UID, and its kind is in lower case.
func ParseObjectRef(key string) (o ObjectRef, ok bool) {
	fields := strings.Split(key, "/")
	if len(fields) != 3 || fields[1] == "" {
		return o, false
	}
	return ObjectRef{Kind: fields[0], Namespace: fields[1], Name: fields[2]}, true
}

// Mention returns the name of the workload that a key identifies, or an empty text for the empty key. Anything that is not a valid key is
// hidden from every reader. That happens when a new leader reads a preemptor from a status in which its name was hidden.
func Mention(key string) message.Text {
	if key == "" {
		return message.Text{}
	}
	if o, ok := ParseObjectRef(key); ok {
		return o.Mention()
	}
	return message.Plain(message.OtherWorkload)
}

// WarmOwner names the queue or node group for which a purchase keeps nodes warm. Such purchases are in capmgr's own namespace, and name the
// queue or node group as their buyer. The result is empty if the buyer is a workload.
func (s *Snapshot) WarmOwner(buyer ObjectRef) message.Text {
	switch {
	case buyer.Namespace != s.SystemNamespace:
	case strings.EqualFold(buyer.Kind, "Queue"):
		return message.Queue(buyer.Name)
	case strings.EqualFold(buyer.Kind, "NodeGroup"):
		return message.Plain("node group " + buyer.Name)
	}
	return message.Text{}
}
