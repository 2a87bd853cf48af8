package aws

import "strings"

// vcpuQuotas has the quotas on vCPUs that several instance families share, as Service Quotas names them, by the letters
// that an instance type begins with. Source: "Amazon EC2 instance type quotas" in the Amazon EC2 User Guide.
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

// vcpuQuotaOf returns the quota on vCPUs that instances of a type count towards.
func vcpuQuotaOf(instanceType string) string {
	family := instanceType[:max(0, strings.IndexAny(instanceType, "0123456789-"))]
	if quota := vcpuQuotas[family]; quota != "" {
		return quota
	}
	return strings.ToUpper(family)
}
