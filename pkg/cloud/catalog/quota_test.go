package catalog

import "testing"

func TestQuotaOf(t *testing.T) {
	for instanceType, want := range map[string]string{
		"g5.xlarge": "G and VT", "g4dn.xlarge": "G and VT", "vt1.3xlarge": "G and VT",
		"m5.large": "Standard", "t3a.small": "Standard",
		"p4d.24xlarge": "P", "u-6tb1.metal": "U", "": "",
	} {
		if got := QuotaOf(instanceType); got != want {
			t.Errorf("%s: got %q, want %q", instanceType, got, want)
		}
	}
}

func TestQuotaName(t *testing.T) {
	for _, c := range []struct {
		instanceType string
		isSpot       bool
		want         string
	}{
		{"g5.xlarge", false, "Running On-Demand G and VT instances"},
		{"g6e.xlarge", true, "All G and VT Spot Instance Requests"},
		{"m5.large", false, "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances"},
	} {
		if got := QuotaName(QuotaOf(c.instanceType), c.isSpot); got != c.want {
			t.Errorf("%s: got %q, want %q", c.instanceType, got, c.want)
		}
	}
}

func TestNamesOtherQuota(t *testing.T) {
	for message, want := range map[string]bool{
		"VcpuLimitExceeded: You have requested more vCPU capacity":       false,
		"MaxSpotInstanceCountExceeded: Max spot instance count exceeded": false,
		"MaxFleetCountExceeded: too many fleets":                         true,
		"LimitExceeded: a limit of Auto Scaling has been reached":        true,
		"VolumeLimitExceeded: too much storage":                          true,
	} {
		if got := NamesOtherQuota(message); got != want {
			t.Errorf("%s: got %t", message, got)
		}
	}
}
