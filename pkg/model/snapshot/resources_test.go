package snapshot_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestResourcesString(t *testing.T) {
	cases := map[string]snapshot.Resources{
		"nothing":                  {},
		"1 GPU":                    {MilliGPU: 1000},
		"4 GPUs":                   {MilliGPU: 4000},
		"0.5 GPUs":                 {MilliGPU: 500},
		"1 CPU":                    {MilliCPU: 1000},
		"16 CPUs":                  {MilliCPU: 16000},
		"1500m CPU":                {MilliCPU: 1500},
		"512 MiB":                  {Memory: 512 << 20},
		"1.5 GiB":                  {Memory: 3 << 29},
		"1 GPU, 500m CPU, 2.0 GiB": {MilliCPU: 500, Memory: 2 << 30, MilliGPU: 1000},
		"-2 CPUs, -2.0 GiB":        {MilliCPU: -2000, Memory: -(1 << 31)},
	}
	for want, r := range cases {
		if got := r.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDollarsString(t *testing.T) {
	for in, want := range map[snapshot.Dollars]string{
		0: "$0.00", 4_020_000: "$4.02", 1_006_000: "$1.006", 402_400: "$0.402", 12_000_000: "$12.00",
		1_400_000_000: "$1,400", 1_234_567_500_000: "$1,234,567.50", -123_000_000: "$-123.00",
	} {
		if got := in.String(); got != want {
			t.Errorf("%d micro-dollars: got %s, want %s", int64(in), got, want)
		}
	}
}

func TestShortage(t *testing.T) {
	full := snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30, MilliGPU: 1000}
	cases := map[string]struct {
		request, free snapshot.Resources
		want          snapshot.Dimension
	}{
		"exactly enough":            {full, full, snapshot.NumDimensions},
		"GPU before memory and CPU": {full, snapshot.Resources{}, snapshot.GPU},
		"memory before CPU":         {full, snapshot.Resources{MilliGPU: 1000}, snapshot.Memory},
		"CPU":                       {full, snapshot.Resources{MilliGPU: 1000, Memory: 1 << 30}, snapshot.CPU},
		"overcommitted, no request": {snapshot.Resources{MilliCPU: 1},
			snapshot.Resources{MilliCPU: 1, Memory: -1}, snapshot.NumDimensions},
		"overcommitted, empty request": {snapshot.Resources{},
			snapshot.Resources{MilliCPU: -1, Memory: -1, MilliGPU: -1}, snapshot.NumDimensions},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := c.request.ShortOf(c.free)
			if got != c.want || c.request.FitsIn(c.free) != (got == snapshot.NumDimensions) {
				t.Errorf("got dimension %d, want %d", got, c.want)
			}
		})
	}
}

func TestResourceLimit(t *testing.T) {
	gpu := func(milli int64) snapshot.Resources { return snapshot.Resources{MilliGPU: milli} }
	unlimited := snapshot.ResourceLimit{
		MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited, MilliGPU: snapshot.Unlimited,
	}
	cases := map[string]struct {
		limit        snapshot.ResourceLimit
		use, request snapshot.Resources
		want         snapshot.Dimension
	}{
		"unlimited": {unlimited, gpu(1 << 50), gpu(1), snapshot.NumDimensions},
		"zero":      {snapshot.ResourceLimit{}, gpu(1), gpu(1), snapshot.GPU},
		"at the limit": {snapshot.ResourceLimit{MilliGPU: 2000},
			gpu(2000), gpu(1000), snapshot.NumDimensions},
		"above the limit": {snapshot.ResourceLimit{MilliGPU: 2000}, gpu(2001), gpu(1), snapshot.GPU},
		"above a limit, no request": {snapshot.ResourceLimit{MilliCPU: 8000},
			snapshot.Resources{MilliGPU: 9000, MilliCPU: 1000},
			snapshot.Resources{MilliCPU: 1000}, snapshot.NumDimensions},
		"CPU": {snapshot.ResourceLimit{MilliCPU: 500},
			snapshot.Resources{MilliCPU: 1000}, snapshot.Resources{MilliCPU: 1000}, snapshot.CPU},
		"memory": {snapshot.ResourceLimit{Memory: 1},
			snapshot.Resources{Memory: 2}, snapshot.Resources{Memory: 2}, snapshot.Memory},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if got := c.limit.Exceeded(c.use, c.request); got != c.want {
				t.Errorf("got dimension %d, want %d", got, c.want)
			}
		})
	}
}

func TestAddSub(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawResources(t, "a"), drawResources(t, "b")
		if got := a.Add(b).Sub(b); got != a {
			t.Fatalf("(%v + %v) - %v = %v", a, b, b, got)
		}
		if a.Add(b) != b.Add(a) {
			t.Fatalf("the order of additions matters: %v, %v", a, b)
		}
		if !a.FitsIn(a.Add(b)) {
			t.Fatalf("%v does not fit where there is %v more", a, b)
		}
	})
}

func drawResources(t *rapid.T, label string) snapshot.Resources {
	draw := func(dim string) int64 { return rapid.Int64Range(0, 1<<40).Draw(t, label+"."+dim) }
	return snapshot.Resources{MilliCPU: draw("cpu"), Memory: draw("memory"), MilliGPU: draw("gpu")}
}
