package fakeaws

import (
	"context"
	"fmt"
	"time"
)

// refusal is why instances were not launched.
type refusal struct{ code, message string }

// launch starts up to n instances in g, one by one, until a launch is refused. The instances that it has started keep
// running.
func (w *state) launch(g *group, zone string, n int, by, token string) ([]*instance, *refusal) {
	var started []*instance
	inZone := &group{cfg: g.cfg} // Faults are matched against this view of the group.
	inZone.cfg.Zone = zone
	for len(started) < n {
		if reservation := w.reservationFor(g, zone); reservation != nil {
			i := w.newInstance(g, zone, by, token)
			i.reservation, started = reservation, append(started, i)
			continue
		}
		if g.cfg.Reservation != "" {
			return started, &refusal{
				"ReservationCapacityExceeded", "The reservation has no compatible and available capacity.",
			}
		}
		if f := w.faults.refuseLaunch(inZone, w.clock.Now()); f != nil {
			code, message := f.launchRefusal(inZone)
			a := w.newActivity(g, by, "Launching a new EC2 instance.  Status Reason: %s", message)
			a.message = message + " Launching EC2 instance failed."
			a.finish(w.clock.Now(), "Failed")
			return started, &refusal{code: code, message: message}
		}
		started = append(started, w.newInstance(g, zone, by, token))
	}
	return started, nil
}

// newInstance creates an instance and lets it boot.
func (w *state) newInstance(g *group, zone, by, token string) *instance {
	w.launched++
	g.launched++
	shape, _ := ShapeOf(g.cfg.InstanceType)
	i := &instance{
		Instance: Instance{
			// Each seed has its own range of a million IDs, so that the instances of two servers cannot be confused.
			ID:    fmt.Sprintf("i-%017x", w.cfg.Seed<<20+w.launched),
			Group: g.cfg.Name, NodeName: fmt.Sprintf("%s-%d", g.cfg.Name, g.launched),
			InstanceType: g.cfg.InstanceType, Zone: zone, CapacityType: g.cfg.CapacityType,
			State: Pending, Protected: g.cfg.ProtectNewInstances, LaunchedBy: by, ClientToken: token,
			Launched: w.clock.Now(), PricePerHour: shape.Price(g.cfg.CapacityType),
			Node: NodeSpec{
				Region: w.cfg.Region, Nodegroup: g.cfg.EKSNodegroup, Shape: shape, Labels: g.wantsLabels(),
				Taints: g.cfg.Taints, DRA: g.cfg.DRA,
			},
		},
		group:     g,
		privateIP: fmt.Sprintf("10.0.%d.%d", w.launched>>8&0xff, w.launched&0xff),
		tags:      map[string]string{"aws:autoscaling:groupName": g.cfg.Name},
	}
	for k, t := range g.tags {
		if t.propagate {
			i.tags[k] = t.value
		}
	}
	i.boot, i.stopBoot = context.WithCancel(w.ctx)
	i.launch = w.newActivity(g, by, "Launching a new EC2 instance: %s", i.ID)
	i.launch.status = "PreInService"
	g.members = append(g.members, i)
	w.instances[i.ID] = i
	w.history = append(w.history, i)
	w.startBoot(i)
	return i
}

// launchRequest holds the parameters that a client token was used with.
type launchRequest struct {
	group    string
	capacity int
	zone     string
	zoneID   string
	subnet   string
	retry    string
}

// launchRecord is the stored response that a repeated call with the same client token gets.
type launchRecord struct {
	request launchRequest
	ids     []string
	refusal *refusal
	at      time.Time
}

const tokenLifetime = 8 * time.Hour

// recordOf returns the answer to a client token, nil if it is new or has expired.
func (w *state) recordOf(token string) *launchRecord {
	if r := w.tokens[token]; r != nil && w.clock.Now().Sub(r.at) < tokenLifetime {
		return r
	}
	return nil
}

// zoneOf returns the zone that a request names, in whichever form, or else the only zone of the group. It returns "" if
// there is neither.
func (g *group) zoneOf(req launchRequest) string {
	for _, zone := range g.zones() {
		if len(g.cfg.MoreZones) == 0 || req.zone == zone || req.zoneID == zoneID(zone) || req.subnet == subnetIn(zone) {
			return zone
		}
	}
	return ""
}

// launchInstances implements LaunchInstances. Refused instances are in the response, and are retried only if the caller
// requests it.
func (w *state) launchInstances(token string, req launchRequest) (*launchRecord, error) {
	g, err := w.group(req.group)
	if err != nil {
		return nil, err
	}
	if known := w.recordOf(token); known != nil {
		if known.request != req {
			return nil, refuse("IdempotentParameterMismatch",
				"The client token %s was used before with other parameters.", token)
		}
		return known, nil
	}
	if err := g.checkLaunch(req); err != nil {
		return nil, err
	}
	started, why := w.launch(g, g.zoneOf(req), req.capacity, "LaunchInstances", token)
	record := &launchRecord{request: req, refusal: why, at: w.clock.Now()}
	for _, i := range started {
		record.ids = append(record.ids, i.ID)
	}
	w.tokens[token] = record
	g.desired += len(started)
	w.rebalanceZones(g)
	if why != nil && req.retry == retryWithGroup {
		g.desired += req.capacity - len(started)
		w.retryLater(g)
	}
	return record, nil
}

const (
	retryNone      = "none"
	retryWithGroup = "retry-with-group-configuration"
)

func (g *group) checkLaunch(req launchRequest) error {
	switch zone := g.zoneOf(req); {
	case g.cfg.WarmPool:
		return refuse("UnsupportedOperation", "Auto Scaling groups with warm pools are not supported")
	case zone == "":
		return invalid("Either AvailabilityZones or SubnetIds must name one of the Availability Zones of the group")
	case req.capacity < 1 || req.capacity > 100:
		return invalid("RequestedCapacity must be between 1 and 100, not %d", req.capacity)
	case req.zone != "" && req.zone != zone:
		return invalid("The Availability Zone %s is not one of the group's", req.zone)
	case req.zoneID != "" && req.zoneID != zoneID(zone):
		return invalid("The Availability Zone ID %s is not one of the group's", req.zoneID)
	case req.subnet != "" && req.subnet != subnetIn(zone):
		return invalid("The subnet %s is not one of the group's", req.subnet)
	case req.retry != "" && req.retry != retryNone && req.retry != retryWithGroup:
		return invalid("RetryStrategy must be %s or %s, not %s", retryNone, retryWithGroup, req.retry)
	case g.desired+req.capacity > g.max:
		return invalid("Launching %d instances would raise the desired capacity from %d above the max size %d of the "+
			"AutoScalingGroup %s",
			req.capacity, g.desired, g.max, g.cfg.Name)
	}
	return nil
}
