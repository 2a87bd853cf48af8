// The tests with the race detector are compiled with other flags than a release, so their size says nothing about it.

//go:build !race

package admin

import (
	"bytes"
	"os"
	"testing"
)

// This test binary links the same packages as capmgr, and like every Go binary it has the names of its functions.
func TestUnusedAWSOperationsAreNotLinked(t *testing.T) {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, service := range []struct{ name, used, unused string }{
		{"ec2", "DescribeInstances", "CreateVpc"},
		{"autoscaling", "LaunchInstances", "PutWarmPool"},
		{"eks", "DescribeNodegroup", "CreateCluster"},
	} {
		prefix := "service/" + service.name + ".(*Client)."
		if !bytes.Contains(binary, []byte(prefix+service.used)) {
			t.Errorf("the binary lacks the name %s%s, so this test cannot tell what is linked", prefix, service.used)
		}
		if bytes.Contains(binary, []byte(prefix+service.unused)) {
			t.Errorf("all operations of %s are linked: keep its client out of interfaces, as pkg/cloud/aws/operations.go does", service.name)
		}
	}
}
