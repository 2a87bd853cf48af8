package cloud

import (
	"maps"
	"slices"
	"time"
)

// Prices are the hourly list prices in US dollars that a provider has published. They are not modified after they have been read.
type Prices struct {
	ReadAt time.Time `json:"readAt"`
	// ByType has only positive prices. Its key is the instance type.
	ByType map[string]TypePrices `json:"byType"`
}

// TypePrices are the prices of one instance type. The keys are zones.
type TypePrices struct {
	OnDemand map[string]float64 `json:"onDemand,omitempty"`
	Spot     map[string]float64 `json:"spot,omitempty"`
}

// Equal reports whether all prices are the same.
func (t TypePrices) Equal(o TypePrices) bool {
	return maps.Equal(t.OnDemand, o.OnDemand) && maps.Equal(t.Spot, o.Spot)
}

// Highest returns the highest price of a market in some zones, or in all zones if none are given. It returns 0 if there is none.
// Reserved instances have the on-demand price.
func (p Prices) Highest(m Market, zones ...string) (highest float64) {
	byZone := p.ByType[m.InstanceType].OnDemand
	if m.CapacityType == "spot" {
		byZone = p.ByType[m.InstanceType].Spot
	}
	for zone, price := range byZone {
		if len(zones) == 0 || slices.Contains(zones, zone) {
			highest = max(highest, price)
		}
	}
	return highest
}
