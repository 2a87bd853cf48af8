package overview

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Permission describes a request that the API server may allow or deny to a user.
type Permission struct{ Verb, Group, Resource, Namespace, Name string }

// ListNodes is the permission that identifies an operator of the cluster. Operators also see its costs, its cloud and its settings.
var ListNodes = NodePermission("list", "")

// NodePermission returns a permission for a node, or for all nodes if the name is empty.
func NodePermission(verb, name string) Permission {
	return Permission{Verb: verb, Resource: "nodes", Name: name}
}

// QueuePermission returns a permission for a queue, or for all queues if the name is empty.
func QueuePermission(verb, name string) Permission {
	return Permission{Verb: verb, Group: "scheduling.run.ai", Resource: "queues", Name: name}
}

// WorkloadPermission returns a permission for a workload.
func WorkloadPermission(verb string, o snapshot.ObjectRef) Permission {
	group := o.APIVersion[:max(0, strings.Index(o.APIVersion, "/"))]
	resource := strings.ToLower(o.Kind) + "s"
	return Permission{Verb: verb, Group: group, Resource: resource, Namespace: o.Namespace, Name: o.Name}
}

// ListPods returns the permission to list the pods of a namespace, or of all namespaces if it is empty.
func ListPods(namespace string) Permission {
	return Permission{Verb: "list", Resource: "pods", Namespace: namespace}
}

// UseVerb is the verb that the capmgr-queues admission policy requires on queues and priority classes.
const UseVerb = "use"

// UsePriorityClass is the permission to give a priority class to a workload.
func UsePriorityClass(name string) Permission {
	return Permission{Verb: UseVerb, Group: "scheduling.k8s.io", Resource: "priorityclasses", Name: name}
}
