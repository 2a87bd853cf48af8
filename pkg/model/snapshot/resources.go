package snapshot

import (
	"fmt"
	"math"
	"strings"
)

// Resources is an amount of the resources that nodes offer and queues limit. The amounts are integers, so that sums are exact and do not
// depend on the order of addition.
type Resources struct {
	MilliCPU int64 `json:"milliCPU,omitempty"` // The unit is a thousandth of a core.
	Memory   int64 `json:"memory,omitempty"`   // The unit is a byte.
	MilliGPU int64 `json:"milliGPU,omitempty"` // The unit is a thousandth of a GPU.
}

// Dimension selects one of the fields of Resources.
type Dimension int

// These are the dimensions, starting with the scarcest.
const (
	GPU Dimension = iota
	Memory
	CPU
	NumDimensions
)

// String returns the name of the dimension in the API: "gpu", "memory" or "cpu".
func (d Dimension) String() string { return [...]string{"gpu", "memory", "cpu", ""}[d] }

// Of returns one dimension of r.
func (d Dimension) Of(r Resources) int64 {
	switch d {
	case GPU:
		return r.MilliGPU
	case Memory:
		return r.Memory
	default:
		return r.MilliCPU
	}
}

// Set changes one dimension of r.
func (d Dimension) Set(r *Resources, v int64) {
	switch d {
	case GPU:
		r.MilliGPU = v
	case Memory:
		r.Memory = v
	default:
		r.MilliCPU = v
	}
}

// Only returns r with all other dimensions set to zero.
func (d Dimension) Only(r Resources) (only Resources) {
	d.Set(&only, d.Of(r))
	return only
}

// Format prints an amount with its unit: "2 GPUs", "500m CPU", "2.0 GiB of memory".
func (d Dimension) Format(v int64) string {
	switch d {
	case GPU:
		return FormatGPUs(v)
	case Memory:
		return FormatMemory(v) + " of memory"
	default:
		return FormatCPU(v)
	}
}

// FormatAmount prints an amount without the name of the resource: "2", "0.5", "2.0 GiB".
func (d Dimension) FormatAmount(v int64) string {
	if d == Memory {
		return FormatMemory(v)
	}
	return FormatMilli(v)
}

// FormatOf prints a part of a whole: "3 of 4 GPUs".
func (d Dimension) FormatOf(part, whole int64) string {
	switch d {
	case GPU:
		return FormatMilli(part) + " of " + FormatGPUs(whole)
	case Memory:
		return FormatMemory(part) + " of " + FormatMemory(whole) + " of memory"
	default:
		return FormatMilli(part) + " of " + FormatMilli(whole) + " CPUs"
	}
}

// Add returns r + o.
func (r Resources) Add(o Resources) Resources {
	return Resources{r.MilliCPU + o.MilliCPU, r.Memory + o.Memory, r.MilliGPU + o.MilliGPU}
}

// Sub returns r - o. The result may be negative in some dimensions.
func (r Resources) Sub(o Resources) Resources {
	return Resources{r.MilliCPU - o.MilliCPU, r.Memory - o.Memory, r.MilliGPU - o.MilliGPU}
}

// Times returns n times r.
func (r Resources) Times(n int64) Resources {
	return Resources{r.MilliCPU * n, r.Memory * n, r.MilliGPU * n}
}

// Max returns the larger of r and o in every dimension.
func (r Resources) Max(o Resources) Resources {
	return Resources{max(r.MilliCPU, o.MilliCPU), max(r.Memory, o.Memory), max(r.MilliGPU, o.MilliGPU)}
}

// Min returns the smaller of r and o in every dimension.
func (r Resources) Min(o Resources) Resources {
	return Resources{min(r.MilliCPU, o.MilliCPU), min(r.Memory, o.Memory), min(r.MilliGPU, o.MilliGPU)}
}

// Dominant returns the dimension by which work is measured: its GPUs if it has any, otherwise its CPU.
func (r Resources) Dominant() Dimension {
	if r.MilliGPU > 0 {
		return GPU
	}
	return CPU
}

// IsZero reports whether every dimension is zero.
func (r Resources) IsZero() bool { return r == Resources{} }

// IsNegative reports whether any dimension is below zero.
func (r Resources) IsNegative() bool { return r.MilliCPU < 0 || r.Memory < 0 || r.MilliGPU < 0 }

// FitsIn reports whether free covers every dimension that r requests. A dimension that r does not request is ignored, even if free is
// negative there, as it is on an overcommitted node.
func (r Resources) FitsIn(free Resources) bool { return r.ShortOf(free) == NumDimensions }

// ShortOf returns the first dimension of r that free does not cover, or NumDimensions if there is none.
func (r Resources) ShortOf(free Resources) Dimension {
	switch {
	case r.MilliGPU > 0 && r.MilliGPU > free.MilliGPU:
		return GPU
	case r.Memory > 0 && r.Memory > free.Memory:
		return Memory
	case r.MilliCPU > 0 && r.MilliCPU > free.MilliCPU:
		return CPU
	}
	return NumDimensions
}

// Compare orders amounts by GPUs, then CPU, then memory.
func (r Resources) Compare(o Resources) int {
	for _, d := range [...]Dimension{GPU, CPU, Memory} {
		if a, b := d.Of(r), d.Of(o); a != b {
			if a < b {
				return -1
			}
			return 1
		}
	}
	return 0
}

// String prints the non-zero dimensions: "1 GPU, 500m CPU, 2.0 GiB".
func (r Resources) String() string {
	parts := make([]string, 0, NumDimensions)
	if r.MilliGPU != 0 {
		parts = append(parts, FormatGPUs(r.MilliGPU))
	}
	if r.MilliCPU != 0 {
		parts = append(parts, FormatCPU(r.MilliCPU))
	}
	if r.Memory != 0 {
		parts = append(parts, FormatMemory(r.Memory))
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, ", ")
}

// Unlimited is the value of a dimension without a limit, as in KAI's Queue.
const Unlimited = int64(-1)

// ResourceLimit is a limit for each dimension, in the units of Resources. A dimension that is Unlimited has no limit. Zero allows nothing,
// which is also what an unset limit means in KAI's Queue.
type ResourceLimit Resources

// Of returns the limit in one dimension, or math.MaxInt64 if that dimension is unlimited.
func (l ResourceLimit) Of(d Dimension) int64 {
	if v := d.Of(Resources(l)); v != Unlimited {
		return v
	}
	return math.MaxInt64
}

// Exceeded returns the first dimension in which use is above the limit, or NumDimensions if there is none. Only the dimensions in request
// are checked, so a GPU limit does not block a gang without GPUs.
func (l ResourceLimit) Exceeded(use, request Resources) Dimension {
	for d := range NumDimensions {
		if d.Of(request) > 0 && d.Of(use) > l.Of(d) {
			return d
		}
	}
	return NumDimensions
}

// FormatGPUs prints thousandths of a device: "1 GPU", "4 GPUs", "0.5 GPUs".
func FormatGPUs(milli int64) string {
	if milli == 1000 {
		return "1 GPU"
	}
	return FormatMilli(milli) + " GPUs"
}

// FormatCPU prints thousandths of a core: "500m CPU", "4 CPUs".
func FormatCPU(milli int64) string {
	switch {
	case milli == 1000:
		return "1 CPU"
	case milli%1000 == 0:
		return fmt.Sprintf("%d CPUs", milli/1000)
	}
	return fmt.Sprintf("%dm CPU", milli)
}

// FormatMemory prints bytes in binary units: "512 MiB", "2.0 GiB".
func FormatMemory(bytes int64) string {
	if bytes < 1<<30 && bytes > -(1<<30) {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
}

// FormatMilli prints thousandths as a decimal number without trailing zeros: 1500 is "1.5".
func FormatMilli(milli int64) string {
	if milli%1000 == 0 {
		return fmt.Sprintf("%d", milli/1000)
	}
	return strings.TrimRight(fmt.Sprintf("%.3f", float64(milli)/1000), "0")
}

// Dollars is an amount of money, or a price per hour, in millionths of a US dollar.
type Dollars int64

// String prints the amount in dollars and cents, as in "$4.02". It adds a third digit if the amount has fractions of a cent, as instance
// prices do: "$1.006". Whole amounts from $100 upward, such as most budgets, have no cents: "$1,400".
func (d Dollars) String() string {
	decimals := 3
	switch {
	case d%1_000_000 == 0 && d >= 100_000_000:
		decimals = 0
	case d%10_000 == 0:
		decimals = 2
	}
	text := fmt.Sprintf("%.*f", decimals, float64(d)/1e6)
	whole, _, _ := strings.Cut(text, ".")
	for k := len(whole) - 3; k > 0 && text[k-1] != '-'; k -= 3 {
		text = text[:k] + "," + text[k:]
	}
	return "$" + text
}
