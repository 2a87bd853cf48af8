// Package ray tests the GCS client with Ray processes on this machine. Run it with `make test-ray`; otherwise the tests
// are skipped.
package ray
