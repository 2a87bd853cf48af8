package scaling

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file buys nodes for pods with a required topology level. Their first pod decides where the others can run, so
// they are not placed one by one: nodes are added until all of them fit.

// DomainRefusal is why the nodes of a group, which fit some pods, are not bought for their required level.
type DomainRefusal struct {
	Offer      *Offer
	Constraint *snapshot.TopologyConstraint

	MissingLabel   string // of a level, which its nodes do not get; "" if they get all
	ChosenAtLaunch bool   // the cloud chooses their domain
	Home           string // the domain that the pods have to join; "": any
}

// domainSearch is a depth-first search through the node groups for each class of pods.
type domainSearch struct {
	*Purchase
	classes [][]*snapshot.Pod
	within  string // the zone of the GPU pods; "": any
	tries   int

	orders []order
	best   []order
	found  bool
	least  cost

	why Unavailable
	err error
}

// order is nodes of one offer.
type order struct {
	offer Offer
	count int
}

// addInDomains is Add for pods with a required level.
func (p *Purchase) addInDomains(pods []*snapshot.Pod) (*Unavailable, error) {
	s := &domainSearch{Purchase: p, classes: byClass(pods), why: Unavailable{Pod: pods[0]}}
	for _, s.within = range p.zonesToTry() {
		s.from(0, cost{})
		if s.err != nil {
			return nil, s.err
		}
		if !s.found {
			continue
		}
		for _, o := range s.best { // the search has rolled back what it tried
			p.Limits.Take(p.queues, o.offer.Group, o.count)
			p.addNodes(o)
		}
		p.zone = cmp.Or(s.within, p.zone)
		p.pods = append(p.pods, pods...)
		p.Journal.Record(func() { p.pods = p.pods[:len(p.pods)-len(pods)] })
		_, err := p.Nodes.PlaceAll(slices.Concat(s.classes...), p.search(s.within))
		return nil, err
	}
	return &s.why, nil
}

// zonesToTry returns the zones in which the GPU pods may be, "" for any.
func (p *Purchase) zonesToTry() (zones []string) {
	switch {
	case !p.gang.SingleZone:
		return []string{""}
	case p.zone != "":
		return []string{p.zone}
	}
	for _, o := range p.offers {
		if !slices.Contains(zones, o.Group.Zone) {
			zones = append(zones, o.Group.Zone)
		}
	}
	return zones
}

// from tries all offers for the classes from k on, after so much was bought for those before.
func (s *domainSearch) from(k int, so cost) {
	if s.err != nil || s.found && (s.ranked || so.compare(s.least) >= 0) {
		return
	}
	if k == len(s.classes) {
		if s.usesAllNodes() {
			s.best, s.least, s.found = slices.Clone(s.orders), so, true
		}
		return
	}
	pods := slices.Concat(s.classes[:k+1]...)
	if s.fitWith(pods, order{}) {
		s.from(k+1, so)
		return
	}
	for _, offer := range s.reservedFirst() {
		s.tries++
		if s.tries > maxTries || s.found && s.ranked {
			return
		}
		o := order{offer, s.nodesNeeded(offer, k, pods)}
		if o.count == 0 {
			continue
		}
		checkpoint := s.Journal.Checkpoint()
		if limit := s.Limits.Take(s.queues, offer.Group, o.count); limit != nil {
			s.why.Limit = limit
			continue
		}
		s.addNodes(o)
		s.orders = append(s.orders, o)
		s.from(k+1, cost{so.price + offer.Group.Price*snapshot.Dollars(o.count), so.nodes + o.count})
		s.orders = s.orders[:len(s.orders)-1]
		s.Journal.Rollback(checkpoint)
	}
}

// reservedFirst returns the free reserved instances as offers of their own, and then all offers.
func (p *Purchase) reservedFirst() (offers []Offer) {
	for _, o := range p.offers {
		if o.reserved != nil && o.reserved != o.Group {
			o.Group, o.Unavailable = o.reserved, Available
			offers = append(offers, o)
		}
	}
	return append(offers, p.offers...)
}

// nodesNeeded returns the fewest nodes of an offer with which the pods of the classes up to k fit, 0 if there is no
// such number or they cannot be bought. The nodes may be for an earlier class, which then leaves room for this one.
func (s *domainSearch) nodesNeeded(o Offer, k int, pods []*snapshot.Pod) int {
	var why Unavailable
	serves := slices.ContainsFunc(s.classes[:k+1], func(class []*snapshot.Pod) bool {
		ok, err := s.mayServe(class, o, &why)
		s.err = cmp.Or(s.err, err)
		return ok
	})
	if (serves || why.Offer != nil) && o.Template != nil && !s.fitWith(pods, order{o, len(pods)}) {
		s.why.Domain = cmp.Or(s.why.Domain, s.refusal(o, s.classes[k]))
		return 0
	}
	if !serves {
		s.why.merge(&why)
		s.why.Pod = s.classes[k][0]
		return 0
	}
	return 1 + sort.Search(len(pods)-1, func(n int) bool { return s.fitWith(pods, order{o, n + 1}) })
}

// merge adds the reasons of another node group.
func (u *Unavailable) merge(o *Unavailable) {
	u.Limit, u.Offer = cmp.Or(u.Limit, o.Limit), cmp.Or(u.Offer, o.Offer)
	u.Rejected, u.Failed = cmp.Or(u.Rejected, o.Rejected), cmp.Or(u.Failed, o.Failed)
	u.Ambiguous, u.Outlasts = cmp.Or(u.Ambiguous, o.Ambiguous), u.Outlasts || o.Outlasts
}

// fitWith reports whether pods fit with some more nodes. It changes nothing.
func (s *domainSearch) fitWith(pods []*snapshot.Pod, more order) bool {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	s.addNodes(more)
	unplaced, err := s.Nodes.PlaceAll(pods, s.search(s.within))
	s.err = cmp.Or(s.err, err)
	return unplaced == nil
}

// usesAllNodes reports whether each node of the purchase gets a pod. Those for a later class may have drawn the earlier
// ones to another domain.
func (s *domainSearch) usesAllNodes() bool {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	unplaced, _ := s.Nodes.PlaceAll(slices.Concat(s.classes...), s.search(s.within)) // fitWith has reported errors
	used, prefix := map[*snapshot.Node]bool{}, s.name()+"/"
	for _, c := range s.Nodes.Changes {
		if c.Node != nil && strings.HasPrefix(c.Node.Name, prefix) {
			used[c.Node] = true
		}
	}
	return unplaced == nil && len(used) >= s.count()
}

// addNodes adds nodes to the purchase and the model.
func (p *Purchase) addNodes(o order) {
	for range o.count {
		name := o.offer.Group.Name
		p.Nodes.AddPurchased(p.expectedNode(o.offer))
		p.nodes[name]++
		p.zones[name] = o.offer.Group.Zone
		p.Journal.Record(func() { p.nodes[name]-- })
	}
}

// refusal returns why no number of nodes of an offer gives equal pods their domain; nil if they require none, or do
// not fit the nodes anyway.
func (s *domainSearch) refusal(o Offer, class []*snapshot.Pod) *DomainRefusal {
	c := class[0].Requirement()
	if c == nil || !cluster.HasCapacity(o.Template, class[0]) || !s.Nodes.Suits(class[0], o.Template) {
		return nil
	}
	r := &DomainRefusal{Offer: &o, Constraint: c, Home: s.Nodes.HomeDomain(s.gang.ID, c)}
	for _, label := range slices.Backward(c.Levels[:c.Required]) {
		if !s.Nodes.GetsLabel(o.Group, label) {
			r.MissingLabel = label
		}
	}
	r.ChosenAtLaunch = s.Nodes.IsChosenAtLaunch(o.Template, c)
	return r
}
