package karpenter

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file declares the fields of Karpenter's objects that capmgr uses. Karpenter's own types would tie capmgr to its
// versions of the Kubernetes libraries.

// The kinds of Karpenter's API.
var (
	NodePoolKind  = schema.GroupVersionKind{Group: "karpenter.sh", Version: "v1", Kind: "NodePool"}
	NodeClaimKind = schema.GroupVersionKind{Group: "karpenter.sh", Version: "v1", Kind: "NodeClaim"}
)

// autoModeGroup is the API group of the node classes of EKS Auto Mode.
const autoModeGroup = "eks.amazonaws.com"

// Labels, annotations and conditions of Karpenter.
const (
	nodePoolLabel     = "karpenter.sh/nodepool"
	capacityTypeLabel = "karpenter.sh/capacity-type"
	zoneIDLabel       = "topology.k8s.aws/zone-id"

	poolHashAnnotation        = "karpenter.sh/nodepool-hash"
	poolHashVersionAnnotation = "karpenter.sh/nodepool-hash-version"

	conditionReady       = "Ready"
	conditionLaunched    = "Launched"
	conditionRegistered  = "Registered"
	conditionDrifted     = "Drifted"
	conditionTerminating = "InstanceTerminating"
)

type nodePool struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Template struct {
			Metadata metav1.ObjectMeta `json:"metadata"`
			Spec     claimSpec         `json:"spec"`
		} `json:"template"`
		Limits     corev1.ResourceList `json:"limits"`
		Replicas   *int64              `json:"replicas"`
		Weight     int                 `json:"weight"`
		Disruption disruption          `json:"disruption"`
	} `json:"spec"`
}

func (p *nodePool) isAutoMode() bool { return p.Spec.Template.Spec.NodeClassRef.Group == autoModeGroup }

type nodeClaim struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              claimSpec `json:"spec"`
	Status            struct {
		NodeName   string              `json:"nodeName,omitempty"`
		ProviderID string              `json:"providerID,omitempty"`
		Capacity   corev1.ResourceList `json:"capacity,omitempty"`
		Conditions []metav1.Condition  `json:"conditions,omitempty"`
	} `json:"status,omitzero"`
}

type claimSpec struct {
	NodeClassRef           classReference `json:"nodeClassRef"`
	Requirements           requirements   `json:"requirements"`
	Taints                 []corev1.Taint `json:"taints,omitempty"`
	StartupTaints          []corev1.Taint `json:"startupTaints,omitempty"`
	ExpireAfter            string         `json:"expireAfter,omitempty"`
	TerminationGracePeriod string         `json:"terminationGracePeriod,omitempty"`
	Resources              struct {
		Requests corev1.ResourceList `json:"requests,omitempty"`
	} `json:"resources,omitzero"`
}

type classReference struct {
	Group string `json:"group"`
	Kind  string `json:"kind"`
	Name  string `json:"name"`
}

// nodeClass has fields of the EC2NodeClass of Karpenter's provider for AWS. Other kinds of node classes may lack any of them.
type nodeClass struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		BlockDeviceMappings []struct {
			EBS struct {
				VolumeSize string `json:"volumeSize"`
			} `json:"ebs"`
		} `json:"blockDeviceMappings"`
		Kubelet             kubelet `json:"kubelet"`
		InstanceStorePolicy string  `json:"instanceStorePolicy"`
		NetworkInterfaces   []struct {
			InterfaceType string `json:"interfaceType"`
		} `json:"networkInterfaces"`
		// ReservationTerms select the capacity reservations that Karpenter then lists in the status.
		ReservationTerms []struct{} `json:"capacityReservationSelectorTerms"`
		// EphemeralStorage exists only in EKS Auto Mode.
		EphemeralStorage struct {
			Size string `json:"size"`
		} `json:"ephemeralStorage"`
	} `json:"spec"`
	Status struct {
		Subnets []struct {
			Zone   string `json:"zone"`
			ZoneID string `json:"zoneID"`
		} `json:"subnets"`
		CapacityReservations []reservation      `json:"capacityReservations"`
		Conditions           []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// get reads an object that has no namespace.
func get[T any](ctx context.Context, c client.Reader, kind schema.GroupVersionKind, name string) (*T, error) {
	u, out := &unstructured.Unstructured{}, new(T)
	u.SetGroupVersionKind(kind)
	if err := c.Get(ctx, client.ObjectKey{Name: name}, u); err != nil {
		return nil, fmt.Errorf("get %s %s: %w", kind.Kind, name, err)
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, out); err != nil {
		return nil, fmt.Errorf("read %s %s: %w", kind.Kind, name, err)
	}
	return out, nil
}

// getClass reads a node class in the version that the API server prefers, because a reference names none.
func (p *Provider) getClass(ctx context.Context, ref classReference) (*nodeClass, error) {
	mapping, err := p.client.RESTMapper().RESTMapping(schema.GroupKind{Group: ref.Group, Kind: ref.Kind})
	if err != nil {
		return nil, fmt.Errorf("find the kind %s: %w", ref.Kind, err)
	}
	return get[nodeClass](ctx, p.client, mapping.GroupVersionKind, ref.Name)
}

// listClaims returns the NodeClaims that have some labels.
func (p *Provider) listClaims(ctx context.Context, labels client.MatchingLabels) ([]nodeClaim, error) {
	return listClaims(ctx, p.client, labels)
}

func listClaims(ctx context.Context, c client.Reader, option client.ListOption) ([]nodeClaim, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(NodeClaimKind.GroupVersion().WithKind("NodeClaimList"))
	if err := c.List(ctx, list, option); err != nil {
		return nil, fmt.Errorf("list NodeClaims: %w", err)
	}
	claims := make([]nodeClaim, len(list.Items))
	for k, u := range list.Items {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &claims[k]); err != nil {
			return nil, fmt.Errorf("read NodeClaim %s: %w", u.GetName(), err)
		}
	}
	return claims, nil
}

func (p *Provider) createClaim(ctx context.Context, c *nodeClaim) error {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
	if err != nil {
		return fmt.Errorf("encode NodeClaim %s: %w", c.Name, err)
	}
	u := &unstructured.Unstructured{Object: fields}
	u.SetGroupVersionKind(NodeClaimKind)
	if err := p.client.Create(ctx, u); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("create NodeClaim %s: %w", c.Name, err)
	}
	return nil
}

// deleteClaim deletes a NodeClaim. If it had no instance when it was read, the call fails if Karpenter has launched one since.
func (p *Provider) deleteClaim(ctx context.Context, c *nodeClaim) error {
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(NodeClaimKind)
	u.SetName(c.Name)
	var unchanged client.Preconditions
	if !c.isLaunched() {
		unchanged.ResourceVersion = &c.ResourceVersion
	}
	if err := p.client.Delete(ctx, u, unchanged); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete NodeClaim %s: %w", c.Name, err)
	}
	return nil
}
