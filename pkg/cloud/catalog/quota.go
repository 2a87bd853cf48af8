package catalog

import "strings"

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
