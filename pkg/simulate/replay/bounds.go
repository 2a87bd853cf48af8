package replay

import (
	"cmp"
	"slices"
	"time"
)

// GPUPrice returns the price of a GPU-hour on the node group that is cheapest per GPU.
func (r *Replay) GPUPrice() float64 { return r.gpuPriceOf("") }

// gpuPriceOf is like GPUPrice among the node groups that have a model, which may be empty.
func (r *Replay) gpuPriceOf(model string) float64 {
	cheapest, groups := 0.0, r.Groups()
	for k := range r.Config.NodeGroups {
		config := &r.Config.NodeGroups[k]
		g := groups[config.Name]
		if g == nil || g.Shape.GPUs == 0 || !isOrMayBe(modelOf(g, config), model) {
			continue
		}
		if price := r.hourlyPrice(g, config) / float64(g.Shape.GPUs); cheapest == 0 || price < cheapest {
			cheapest = price
		}
	}
	return cheapest
}

// gpuHours returns the GPU time that the jobs need.
func (r *Replay) gpuHours() (hours float64) {
	for _, j := range r.Jobs {
		hours += float64(j.GPUs) * j.Duration.Hours()
	}
	return hours
}

// gpuPrices returns the result of gpuPriceOf for each model that a job needs.
func (r *Replay) gpuPrices() map[string]float64 {
	prices := map[string]float64{}
	for _, j := range r.Jobs {
		if _, isKnown := prices[j.GPUModel]; !isKnown {
			prices[j.GPUModel] = r.gpuPriceOf(j.GPUModel)
		}
	}
	return prices
}

// LowerBound returns what the GPU time of the jobs costs without any waste, each on the cheapest GPUs that it accepts.
func (r *Replay) LowerBound() (dollars float64) {
	prices := r.gpuPrices()
	for _, j := range r.Jobs {
		dollars += float64(j.GPUs) * j.Duration.Hours() * prices[j.GPUModel]
	}
	return dollars
}

// Surcharge returns how much the jobs would cost above the lower bound even without any waste, because the cheapest node group
// has too few nodes, or nodes that are too small. It assumes that no job waits. inTrace covers the time until the last
// submission, and total covers the whole run.
func (r *Replay) Surcharge() (inTrace, total float64) {
	type change struct {
		at   time.Duration
		kind podKind
		pods int
	}
	var changes []change
	var traceEnd, last time.Duration
	for _, j := range r.Jobs {
		kind := podKind{size: j.podSize(), gpuModel: j.GPUModel}
		changes = append(changes, change{j.Submit, kind, j.pods()}, change{j.Submit + j.Duration, kind, -j.pods()})
		traceEnd = max(traceEnd, j.Submit)
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	var running demand
	pools, cheapest := r.pools(), r.gpuPrices()
	for _, c := range changes {
		total += hourlySurcharge(running, pools, cheapest) * (c.at - last).Hours()
		if c.at <= traceEnd {
			inTrace = total
		}
		running.add(c.kind, c.pods)
		last = c.at
	}
	return inTrace, total
}

// hourlySurcharge assigns pods to the cheapest GPUs that suit them, and returns how much more these GPUs cost per hour than
// they would at the cheapest price of their model. Pods for which no GPUs are left add nothing.
func hourlySurcharge(pods demand, pools []*pool, cheapest map[string]float64) (dollars float64) {
	left := slices.Clone(pods)
	for _, g := range pools {
		free := g.maxNodes() * g.slots
		for k, c := range left {
			if c.size <= g.slots {
				taken := left[k:k+1].fill(g, free)
				free -= taken
				dollars += float64(taken) * (g.pricePerSlot() - cheapest[c.gpuModel])
			}
		}
	}
	return dollars
}
