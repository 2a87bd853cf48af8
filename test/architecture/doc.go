// Package architecture tests the structure of the repository: which package may import which, that decisions are pure
// functions, and that only the executor writes for the manager. The rules for
// imports are the tables in rules_test.go.
package architecture
