package overview

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Permission is a request that the API server allows to a user or not.
type Permission struct{ Verb, Group, Resource, Namespace, Name string }

// ListNodes is the permission of those who operate the cluster. They also see its costs, its cloud and its settings.
var ListNodes = NodePermission("list", "")

// NodePermission is for a node; "" for all.
func NodePermission(verb, name string) Permission {
	return Permission{Verb: verb, Resource: "nodes", Name: name}
}

// QueuePermission is for a queue; "" for all.
func QueuePermission(verb, name string) Permission {
	return Permission{Verb: verb, Group: "scheduling.run.ai", Resource: "queues", Name: name}
}

// WorkloadPermission is for a workload.
func WorkloadPermission(verb string, o snapshot.ObjectRef) Permission {
	group := o.APIVersion[:max(0, strings.Index(o.APIVersion, "/"))]
	resource := strings.ToLower(o.Kind) + "s"
	return Permission{Verb: verb, Group: group, Resource: resource, Namespace: o.Namespace, Name: o.Name}
}

// ListPods is for the pods of a namespace; "" for all.
func ListPods(namespace string) Permission {
	return Permission{Verb: "list", Resource: "pods", Namespace: namespace}
}

// UseVerb is the verb for queues and priority classes that the admission policy capmgr-queues asks for.
const UseVerb = "use"

// UsePriorityClass is the permission to give a priority class to a workload.
func UsePriorityClass(name string) Permission {
	return Permission{Verb: UseVerb, Group: "scheduling.k8s.io", Resource: "priorityclasses", Name: name}
}
