// Package workers decides how many replicas each worker group of a RayCluster has, which workers leave, and when a cluster is suspended
// for idleness.
package workers
