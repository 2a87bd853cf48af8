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
