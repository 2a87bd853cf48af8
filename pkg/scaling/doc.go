// Package scaling decides about capacity: which nodes are bought for a gang and within which limits, how far purchases
// have come, which idle nodes are terminated, and how many replicas worker groups have.
//
// It is pure. The scheduler calls it in the course of a decision.
package scaling
