// Package realray runs Ray programs under the real KubeRay operator, on nodes that capmgr buys from the fake AWS. Ray
// comes from PyPI and has logical GPUs, and package podrunner runs its pods as local processes. Run the tests with
// `make test-real-ray`; otherwise they are skipped.
package realray
