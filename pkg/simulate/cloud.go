package simulate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Group is a node group of the cloud provider.
type Group struct {
	Name         string
	InstanceType string
	Zone         string
	CapacityType string
	Quota        string // of the account, that instances of the type count towards
	Min, Max     int
	Shape        cloud.NodeTemplate
	PricePerHour float64

	LaunchVersion  string // of the launch template
	PlacementGroup string

	Zones        []string            // if it has several; Zone is "" then
	Reservations []cloud.Reservation // whose Available includes the Instances that run in them

	DRA bool // a DRA driver announces the GPUs, and no device plugin

	Daemons corev1.ResourceList // requests of a DaemonSet that runs on every node; may be nil

	LaunchError       error // error of pkg/cloud for launches; nil if they succeed
	LaunchErrorDetail string
	Available         int   // instances that can be launched despite LaunchError
	ListError         error // why the group cannot be listed
	Unlisted          int   // how many of the newest instances are not listed yet

	Instances []*Instance

	expected *corev1.Node // what new nodes are like; nil: as Shape says
	serial   int
	refusals []Refusal
	bought   int // launched with a token, that is by the manager
	tokens   map[string][]string
	external *cloud.GroupConfig // set if another autoscaler adds the nodes
}

// Instance is a machine of a node group.
type Instance struct {
	ID              string
	ProviderID      string
	CapacityRequest string
	Launched        time.Time
	Node            string // name of its node, if that has registered

	Zone        string // "": that of its group
	Reservation string // ID of the one that it runs in

	Terminating bool // the cloud terminates it
}

// Launch adds instances. It returns the instances of an earlier call with the same token, if there was one.
func (g *Group) Launch(now time.Time, count int, token, request string) ([]string, error) {
	return g.launchIn(g.Zone, now, count, token, request)
}

func (g *Group) launchIn(zone string, now time.Time, count int, token, request string) ([]string, error) {
	if ids, done := g.tokens[token]; done && token != "" {
		return ids, nil
	}
	if g.external != nil { // the other autoscaler adds the nodes later
		if g.LaunchError == nil {
			return nil, nil
		}
		return nil, &cloud.PartialLaunchError{
			Group:  g.Name,
			Asked:  count,
			Detail: g.LaunchErrorDetail,
			Err:    g.LaunchError,
		}
	}
	got, err := count, error(nil)
	if g.LaunchError != nil && count > g.Available {
		got = g.Available
		err = &cloud.PartialLaunchError{
			Group:  g.Name,
			Asked:  count,
			Got:    got,
			Detail: g.LaunchErrorDetail,
			Err:    g.LaunchError,
		}
	}
	if g.LaunchError != nil {
		g.Available -= got
	}
	if token != "" {
		g.bought += got
	}
	var ids []string
	for range got {
		i := &Instance{ID: g.newID(), Launched: now, CapacityRequest: request}
		i.ProviderID, i.Zone, i.Reservation = "aws:///"+zone+"/"+i.ID, zone, g.reservationFor(zone, now)
		if i.Reservation == "" && g.CapacityType == cloud.Reserved {
			err = &cloud.PartialLaunchError{Group: g.Name, Asked: count, Got: len(ids), Err: cloud.ErrGroupFull}
			break
		}
		if i.Reservation == "" && g.refuses(zone, now) {
			err = &cloud.PartialLaunchError{
				Group: g.Name,
				Asked: count,
				Got:   len(ids),
				Err:   cloud.ErrInsufficientCapacity,
			}
			break
		}
		g.Instances = append(g.Instances, i)
		ids = append(ids, i.ID)
	}
	if g.tokens == nil {
		g.tokens = map[string][]string{}
	}
	g.tokens[token] = ids
	return ids, err
}

// newID returns an ID that no instance has. Those of a snapshot may be numbered as well.
func (g *Group) newID() string {
	for {
		g.serial++
		if id := fmt.Sprintf("i-%s-%02d", g.Name, g.serial); g.Instance(id) == nil {
			return id
		}
	}
}

// Bought returns how many instances were launched for the manager.
func (g *Group) Bought() int { return g.bought }

// Instance returns an instance by ID, or nil.
func (g *Group) Instance(id string) *Instance {
	for _, i := range g.Instances {
		if i.ID == id {
			return i
		}
	}
	return nil
}

func (g *Group) removeInstance(providerID string) {
	g.Instances = slices.DeleteFunc(g.Instances, func(i *Instance) bool { return i.ProviderID == providerID })
}

// list returns the group as the cloud provider lists it.
func (g *Group) list() cloud.NodeGroup {
	if g.ListError != nil {
		return cloud.NodeGroup{Name: g.Name, Err: g.ListError}
	}
	if g.external != nil {
		return cloud.GroupsFromConfig([]cloud.GroupConfig{*g.external})[0]
	}
	out := cloud.NodeGroup{
		Name:           g.Name,
		InstanceType:   g.InstanceType,
		Zone:           g.Zone,
		CapacityType:   g.CapacityType,
		Quota:          g.Quota,
		Min:            g.Min,
		Max:            g.Max,
		Desired:        len(g.Instances),
		Template:       g.Shape,
		PricePerHour:   g.PricePerHour,
		LaunchVersion:  g.LaunchVersion,
		Zones:          g.Zones,
		Reservations:   g.withInstances(g.Reservations, -1),
		PlacementGroup: g.PlacementGroup,
	}
	out.Instances = slices.Grow(out.Instances, len(g.Instances))
	for _, i := range g.Instances[:max(0, len(g.Instances)-g.Unlisted)] {
		out.Instances = append(out.Instances, cloud.Instance{
			ID:              i.ID,
			ProviderID:      i.ProviderID,
			Zone:            cmp.Or(i.Zone, g.Zone),
			Reservation:     i.Reservation,
			InService:       i.Node != "",
			Terminating:     i.Terminating,
			Launched:        i.Launched,
			CapacityRequest: i.CapacityRequest,
		})
	}
	return out
}

// refreshGroups updates the Cache with the node groups.
func (w *World) refreshGroups() {
	var all []cloud.NodeGroup
	for _, name := range sorted(w.Groups) {
		all = append(all, w.Groups[name].list())
	}
	w.cache.SetGroups(all)
}

// ChangeGroup changes a node group and updates the Cache.
func (w *World) ChangeGroup(name string, change func(*Group)) error {
	g := w.Groups[name]
	if g == nil {
		return fmt.Errorf("change node group %s: not found", name)
	}
	change(g)
	w.refreshGroups()
	return nil
}

// Boot registers nodes for the oldest instances that have none. The nodes are Ready and do not advertise GPUs. adjust
// changes a node before it registers; it may be nil.
func (w *World) Boot(group string, count int, adjust func(*corev1.Node)) ([]string, error) {
	g := w.Groups[group]
	if g == nil {
		return nil, fmt.Errorf("boot in node group %s: not found", group)
	}
	if g.external != nil {
		g.addExternalNodes(w, count)
	}
	var names []string
	for _, i := range g.Instances {
		if i.Node != "" || len(names) == count {
			continue
		}
		names = append(names, w.register(g, i, adjust))
	}
	if len(names) < count {
		return names, fmt.Errorf("boot %d in node group %s: only %d instances have no node", count, group, len(names))
	}
	w.refreshGroups()
	return names, nil
}

// register creates the node of an instance, and returns its name. For adjust, see Boot.
func (w *World) register(g *Group, i *Instance, adjust func(*corev1.Node)) string {
	i.Node = strings.TrimPrefix(i.ID, "i-")
	n := g.node(i)
	if len(g.Zones) > 0 {
		n.Labels[corev1.LabelTopologyZone] = i.Zone
	}
	if adjust != nil {
		adjust(n)
	}
	w.PutNode(n)
	w.startDaemons(g, n)
	return n.Name
}

// expectNodes lets new nodes be like a template, which capmgr has from the configuration and from earlier nodes of the
// group.
func (g *Group) expectNodes(template *snapshot.Node) {
	if template == nil {
		return
	}
	g.expected, g.DRA, g.Shape.GPUs = template.Object, len(template.Slices) > 0, template.Allocatable.MilliGPU/1000
}

// node returns the node of an instance, without GPUs.
func (g *Group) node(i *Instance) *corev1.Node {
	if g.expected != nil {
		n := g.expected.DeepCopy()
		n.Name, n.UID, n.Labels[corev1.LabelHostname], n.Spec.ProviderID = i.Node, "", i.Node, i.ProviderID
		delete(n.Status.Capacity, v1alpha1.GPUResource)
		delete(n.Status.Allocatable, v1alpha1.GPUResource)
		return n
	}
	var taints []corev1.Taint
	for _, t := range g.Shape.Taints {
		taints = append(taints, corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}
	n := fit.Template(i.Node, fit.NodeTemplate{
		InstanceType: g.InstanceType,
		Zone:         g.Zone,
		Labels:       g.Shape.Labels,
		Taints:       taints,
		Allocatable:  snapshot.Resources{MilliCPU: g.Shape.MilliCPU, Memory: g.Shape.Memory},
		MaxPods:      int(g.Shape.Pods),
	})
	storage, err := resource.ParseQuantity(g.Shape.Resources[string(corev1.ResourceEphemeralStorage)])
	if err == nil { // others need a device plugin
		n.Status.Allocatable[corev1.ResourceEphemeralStorage] = storage
	}
	n.UID = ""
	n.Spec.ProviderID = i.ProviderID
	return n
}

// daemonSet is the only DaemonSet. It runs where Group.Daemons is set.
var daemonSet = &metav1.PartialObjectMetadata{
	ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "daemon", UID: "daemonset"},
}

func (w *World) startDaemons(g *Group, n *corev1.Node) {
	if g.Daemons == nil {
		return
	}
	w.PutPod(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "kube-system",
			Name:      "daemon-" + n.Name,
			OwnerReferences: []metav1.OwnerReference{
				{
					APIVersion: "apps/v1",
					Kind:       "DaemonSet",
					Name:       daemonSet.Name,
					UID:        daemonSet.UID,
					Controller: new(true),
				},
			},
		},
		Spec: corev1.PodSpec{NodeName: n.Name, Containers: []corev1.Container{{
			Name:      "daemon",
			Resources: corev1.ResourceRequirements{Requests: g.Daemons},
		}}},
	})
}

// Advertise makes the device plugin or the DRA driver of a node announce its GPUs.
func (w *World) Advertise(node string) error {
	g := w.GroupOf(node)
	if g == nil {
		return fmt.Errorf("advertise GPUs of node %s: not in a node group", node)
	}
	w.advertise(g, node)
	return nil
}

func (w *World) advertise(g *Group, node string) {
	if g.DRA {
		w.announceDevices(node, g.Shape.GPUs)
		return
	}
	n := w.nodes[node].DeepCopy()
	setGPUs(n, g.Shape.GPUs)
	w.PutNode(n)
}

func setGPUs(n *corev1.Node, gpus int64) {
	if gpus == 0 {
		return
	}
	q := *resource.NewQuantity(gpus, resource.DecimalSI)
	n.Status.Capacity[v1alpha1.GPUResource] = q
	n.Status.Allocatable[v1alpha1.GPUResource] = q
}

// GroupOf returns the node group of a node, or nil.
func (w *World) GroupOf(node string) *Group {
	n := w.nodes[node]
	if n == nil {
		return nil
	}
	for _, name := range sorted(w.Groups) {
		for _, i := range w.Groups[name].Instances {
			if i.ProviderID == n.Spec.ProviderID {
				return w.Groups[name]
			}
		}
	}
	return nil
}
