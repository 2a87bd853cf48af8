// Package controlplane simulates Kubernetes: the API server, and everything that reacts to its objects apart from the
// scheduler.
//
// APIServer stores the objects, admits and deletes pods, and tells the controllers what has happened. Each controller
// is a type of its own that implements the interface in controller.go. It keeps its own state, and reaches the other
// controllers only through the APIServer. Cluster puts them together.
//
// To simulate another operator, implement controller and add it to the list in New. For a kind without a Go type, it is
// enough to describe in startup.go in which order the operator creates its pods.
package controlplane
