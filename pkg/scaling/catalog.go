package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// catalog has the offers that a purchase may use, and what has been worked out about them. A NodePool can have hundreds of offers, and each
// waiting gang needs several purchases for its trials, so the purchases of a queue share one catalog for as long as they do not change it.
type catalog struct {
	// offers is in the order in which they are tried.
	offers []Offer
	policy snapshot.SpotPolicy // See spotPolicyFor.
	// hasList is true if the queue lists its node groups, which overrides their weights.
	hasList bool
	// hasReserved is true if an offer has free reserved instances, and hasTrouble if one has failed or is not on sale.
	hasReserved, hasTrouble bool

	// The other fields are caches, which are nil until they are needed.
	plainChoices []choice
	fits         map[shape][]fit
	// withoutBackoffs is the catalog of IgnoreBackoffs.
	withoutBackoffs *catalog
}

func newCatalog(offers []Offer, policy snapshot.SpotPolicy, hasList bool) *catalog {
	c := &catalog{offers: offers, policy: policy, hasList: hasList}
	for k := range offers {
		o, g := &offers[k], offers[k].Group
		c.hasReserved = c.hasReserved || o.reserved != nil
		hasFailed := g.Outage != nil || len(g.FailedPodSets)+len(g.FailedZones)+len(g.KubeletRejections) > 0
		c.hasTrouble = c.hasTrouble || hasFailed || o.Unavailable != Available
	}
	return c
}

// catalogOf returns the catalog of a queue. queues has the queue and its ancestors.
func (m *Market) catalogOf(queues []string) *catalog {
	var queue string
	if len(queues) > 0 {
		queue = queues[0]
	}
	if known := m.catalogs[queue]; known != nil {
		return known
	}
	offers, hasList := m.OffersOf(queues)
	policy := m.spotPolicyFor(queues, offers)
	if policy == snapshot.SpotAuto {
		offers = m.withoutRoutinePauses(offers)
	}
	if m.catalogs == nil {
		m.catalogs = map[string]*catalog{}
	}
	for _, other := range m.catalogs { // Most queues may buy everything.
		if other.has(offers) && other.policy == policy && other.hasList == hasList {
			m.catalogs[queue] = other
			return other
		}
	}
	m.catalogs[queue] = newCatalog(offers, policy, hasList)
	return m.catalogs[queue]
}

// has reports whether some offers are the very slice that the catalog describes.
func (c *catalog) has(offers []Offer) bool {
	return len(offers) == len(c.offers) && (len(offers) == 0 || &offers[0] == &c.offers[0])
}

// catalog returns the catalog of the purchase's offers. The purchase gets one of its own once it has replaced them.
func (p *Purchase) catalog() *catalog {
	if !p.known.has(p.offers) {
		p.known = newCatalog(p.offers, p.policy, p.hasList)
	}
	return p.known
}

// shape has everything about a pod on which a fit depends.
type shape struct {
	class   string
	request snapshot.Resources
	// gpus and gpuMemory describe a request for parts of GPUs.
	gpus      int
	gpuMemory int64
	// pod is nil if the other fields fully describe the pod.
	pod *snapshot.Pod
}

func shapeOf(p *snapshot.Pod) shape {
	s := shape{class: p.Class, request: p.Request, gpus: p.Sharing.Count, gpuMemory: p.Sharing.Memory}
	if p.Class == "" || p.NeedsPerNodeCheck || len(p.Claims) > 0 || p.DeviceError != "" {
		s.pod = p
	}
	return s
}

// fit says how the new nodes of an offer suit a pod.
type fit struct {
	// suits is the result of placement.Model.Suits, which disregards the pods that every node has.
	suits bool
	// pods is the most pods like it that fit on one node beside these.
	pods int
}

// fitsOf returns the fit of a pod for each of the purchase's offers.
func (p *Purchase) fitsOf(pod *snapshot.Pod) []fit {
	c, key := p.catalog(), shapeOf(pod)
	if known, isKnown := c.fits[key]; isKnown {
		return known
	}
	fits := make([]fit, len(c.offers))
	for k := range c.offers {
		t := c.offers[k].Template
		if fits[k].suits = t != nil && p.Nodes.Suits(pod, t); fits[k].suits && placement.HasCapacity(t, pod) {
			fits[k].pods = max(1, placement.Slots(pod, t))
		}
	}
	if c.fits == nil {
		c.fits = map[shape][]fit{}
	}
	c.fits[key] = fits
	return fits
}

// choices returns the purchase's offers in all tiers. The caller must not modify the result. The last resort is offered only to a running
// gang that is below its minimum, and would be stopped without replacement nodes.
func (p *Purchase) choices() []choice {
	c := p.catalog()
	if isBelowMinimum := len(p.gang.Running) > 0 && !p.gang.HasMinimum; isBelowMinimum && slices.ContainsFunc(c.offers, wasInterrupted) {
		return p.choicesOf(c.offers, true)
	}
	if c.plainChoices == nil {
		c.plainChoices = p.choicesOf(c.offers, false)
	}
	return c.plainChoices
}

func wasInterrupted(o Offer) bool { return o.Backoff.Cause == SpotInterrupted }

func (m *Market) choicesOf(offers []Offer, withLastResort bool) (choices []choice) {
	choices = make([]choice, 0, len(offers))
	for rank, o := range offers {
		add := func(o Offer, t tier) {
			choices = append(choices, choice{Offer: o, tier: t, rank: rank, newNode: limits.NewNodeOf(o.Group)})
		}
		add(o, regularTier)
		if reserved := o; o.reserved != nil {
			reserved.Group, reserved.Unavailable = o.reserved, Available
			add(reserved, reservedTier)
		}
		if delivered := o; o.delivered != nil {
			delivered.Group, delivered.Unavailable = o.delivered, Available
			add(delivered, partialTier)
		}
		if withLastResort && wasInterrupted(o) {
			add(m.withoutInterruptionPause(o), lastResortTier)
		}
	}
	return choices
}
