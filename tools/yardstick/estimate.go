package main

import (
	"cmp"
	"errors"
	"math"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/autoscaler/cluster-autoscaler/estimator"
	"k8s.io/autoscaler/cluster-autoscaler/simulator/framework"
)

type estimateRequest struct {
	NodeGroups []nodeGroup
	Gangs      [][][]*corev1.Pod // Gangs lists, for each gang, its groups of identical pods.
}

type nodeGroup struct {
	Template *corev1.Node
	Price    float64 // Price is the price of one node in dollars per hour.
}

type estimateResponse struct {
	Nodes         int
	Price         float64 // Price is the price of all nodes in dollars per hour.
	ProcessorTime time.Duration
}

// estimate finds the cheapest nodes for each group of identical pods, and adds them up. Cluster Autoscaler's estimator
// handles one node group at a time and ignores zones and limits, so it solves a simpler problem than capmgr does.
func estimate(r estimateRequest) (out estimateResponse, err error) {
	snapshot, err := newSnapshot(nil, nil)
	if err != nil {
		return out, err
	}
	limiter := estimator.NewThresholdBasedEstimationLimiter([]estimator.Threshold{estimator.NewStaticThreshold(0, 0)})
	e := estimator.NewBinpackingNodeEstimator(snapshot, limiter,
		estimator.NewDecreasingPodOrderer(), estimator.NewEstimationContext(0, nil, 0), nil)
	templates := make([]*framework.NodeInfo, len(r.NodeGroups))
	for i, g := range r.NodeGroups {
		templates[i] = framework.NewNodeInfo(g.Template, nil)
	}
	cheapest := func(pods []*corev1.Pod) (nodes int, price float64) {
		price = math.Inf(1)
		for i, g := range r.NodeGroups {
			n, scheduled := e.Estimate([]estimator.PodEquivalenceGroup{{Pods: pods}}, templates[i], nil)
			total := g.Price * float64(n)
			if len(scheduled) == len(pods) && cmp.Or(cmp.Compare(total, price), cmp.Compare(n, nodes)) < 0 {
				nodes, price = n, total
			}
		}
		return nodes, price
	}
	before := processorTime()
	for _, gang := range r.Gangs {
		for _, pods := range gang {
			nodes, price := cheapest(pods)
			out.Nodes += nodes
			out.Price += price
		}
	}
	out.ProcessorTime = processorTime() - before
	if math.IsInf(out.Price, 1) {
		return out, errors.New("no node group fits some pods")
	}
	return out, nil
}
