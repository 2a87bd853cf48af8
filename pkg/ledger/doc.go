// Package ledger records where the GPU time and the money of a cluster went. See docs/admin/spending.md for the rules.
//
// The package has four parts, of which only the last two do I/O:
//
//   - A Ledger is an immutable value that answers questions about the past.
//   - An Accountant continues a Ledger from snapshots. It reads no clock and computes in integers.
//   - Load and Writer keep a Ledger in a Store, which is a fixed set of ConfigMaps.
//   - A Recorder runs an Accountant and a Writer in the leading manager.
//
// A new leader fills the time since the last save from the cluster as it finds it, and marks these amounts as estimated. Nodes that
// have gone in the meantime are charged to nobody for half of that time, and nodes that both came and went are missing.
//
// All days and months are in UTC.
package ledger
