package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// nodePrice returns what a node of an offer costs the gang per hour. This is the price by which offers are compared. Besides the list
// price, it has a term for each foreseeable consequence of the choice. Limits and bills count only the list price.
func (p *Purchase) nodePrice(o *Offer) snapshot.Dollars {
	return snapshot.Dollars(float64(o.Group.Price) * (1 + (1+WaitWeight)*p.delayByFailures(o)))
}

// HourlyPrice returns what all nodes of the purchase cost the gang per hour, including the risks of their offers. Reserved instances are
// free.
func (p *Purchase) HourlyPrice() (price snapshot.Dollars) {
	for _, n := range slices.Concat(p.lots...) {
		price += n.price
	}
	return price
}

const (
	// repeatChance is the assumed chance that a failure repeats itself right away. It falls to zero within failureMemory.
	repeatChance  = 0.5
	failureMemory = 2 * time.Hour
)

// delayByFailures returns the time that the gang is expected to lose because an offer fails again, as a fraction of its runtime.
func (p *Purchase) delayByFailures(o *Offer) float64 {
	var hours float64
	for _, f := range failuresOf(o.Group, p.gang.PodSetHash) {
		chance := repeatChance * (1 - p.Snapshot.Now.Sub(f.at).Hours()/failureMemory.Hours())
		hours = max(hours, chance*f.lost.Hours())
	}
	return hours / (p.gang.RuntimeOrGuess() + o.BootTime).Hours()
}
