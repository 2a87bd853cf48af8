// Package scaleup compares the nodes that capmgr launches for pending gangs, and the CPU time to plan them, with
// Cluster Autoscaler's estimator, and for small gangs with the optimum.
package scaleup
