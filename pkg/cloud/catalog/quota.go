package catalog

import (
	"regexp"
	"strings"
)

// vcpuQuotas maps the letters at the start of an instance type to the name of its vCPU quota. It lists only the quotas that
// several families share. The source is "Amazon EC2 instance type quotas" in the Amazon EC2 User Guide.
var vcpuQuotas = map[string]string{
	"a":  "Standard",
	"c":  "Standard",
	"d":  "Standard",
	"h":  "Standard",
	"i":  "Standard",
	"im": "Standard",
	"is": "Standard",
	"m":  "Standard",
	"r":  "Standard",
	"t":  "Standard",
	"z":  "Standard",
	"g":  "G and VT",
	"gr": "G and VT",
	"vt": "G and VT",
}

// QuotaOf returns the vCPU quota that any EC2 instance type counts towards.
func QuotaOf(instanceType string) string {
	family := instanceType[:max(0, strings.IndexAny(instanceType, "0123456789-"))]
	if quota := vcpuQuotas[family]; quota != "" {
		return quota
	}
	return strings.ToUpper(family)
}

// QuotaName returns the name under which Service Quotas lists a result of QuotaOf.
func QuotaName(quota string, isSpot bool) string {
	if quota == "Standard" {
		quota += " (A, C, D, H, I, M, R, T, Z)"
	}
	if isSpot {
		return "All " + quota + " Spot Instance Requests"
	}
	return "Running On-Demand " + quota + " instances"
}

var otherQuotas = regexp.MustCompile(`\b(VolumeLimit|MaxFleetCount|FleetQuota|Limit)Exceeded\b`)

// NamesOtherQuota reports whether an error of EC2 or Karpenter is about a quota that does not count vCPUs, and that a smaller instance would
// therefore exceed as well.
func NamesOtherQuota(message string) bool { return otherQuotas.MatchString(message) }
