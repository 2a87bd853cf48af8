// Package upstream runs the test suites of Kubernetes and KAI Scheduler against capmgr. See README.md.
package upstream
