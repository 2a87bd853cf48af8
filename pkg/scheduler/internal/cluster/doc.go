// Package cluster owns the model of the cluster that the scheduler keeps between decisions: the gangs, the queue tree, the nodes and
// the possible victims.
//
// Only Update changes the model for good. It also corrects a copy of the snapshot where the cache lacks the knowledge, for example for
// a running gang whose labels have changed. The other packages change the model only through its journal, which is rolled back after
// each decision. The exceptions are the fields that cache statuses, or that say which gangs a decision may skip.
package cluster
