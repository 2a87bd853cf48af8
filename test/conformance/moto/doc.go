// Package moto tests pkg/cloud/aws with the server of moto, an independent implementation of AWS's APIs. Run it with
// `make test-moto`; otherwise the tests are skipped. The table unsupported has what moto does not implement.
package moto
