// Package scaling makes the decisions about capacity. It chooses which nodes to buy for a gang within the scaling limits, tracks the
// progress of purchases, and selects idle nodes for termination.
//
// The package is pure: it does no I/O and reads no clock. The scheduler calls it during a decision.
package scaling
