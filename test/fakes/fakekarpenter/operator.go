package fakekarpenter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Operator does what Karpenter does with its provider for KWOK, in a cluster that has the kinds in crds.yaml. It creates NodeClaims for
// unschedulable pods, and nodes for all NodeClaims. It supports only requirements with the operator In, of which it takes the first
// value. It neither disrupts nodes nor applies the limits of NodePools.
//
// The comments name the files in sigs.k8s.io/karpenter that each part follows.
type Operator struct {
	client client.Client
	// capacity has the resources of each instance type.
	capacity map[string]corev1.ResourceList
}

// NewOperator returns an Operator with the instance types in a file for Karpenter's flag --instance-types-file-path.
func NewOperator(c client.Client, instanceTypesFile string) (*Operator, error) {
	text, err := os.ReadFile(instanceTypesFile)
	if err != nil {
		return nil, err
	}
	var instanceTypes []struct {
		Name      string              `json:"name"`
		Resources corev1.ResourceList `json:"resources"`
	}
	if err := json.Unmarshal(text, &instanceTypes); err != nil {
		return nil, fmt.Errorf("read %s: %w", instanceTypesFile, err)
	}
	o := &Operator{client: c, capacity: map[string]corev1.ResourceList{}}
	for _, t := range instanceTypes {
		o.capacity[t.Name] = t.Resources
	}
	return o, nil
}

// batchInterval is the default of Karpenter's flag --batch-idle-duration.
const batchInterval = time.Second

// Run runs the controllers until ctx ends. It reports errors and tries again.
func (o *Operator) Run(ctx context.Context, report func(error)) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := errors.Join(o.provision(ctx), o.reconcileClaims(ctx)); err != nil {
			report(err)
		}
	}, batchInterval)
}

const apiVersion = "karpenter.sh/v1"

type nodePool struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Template nodeClaim `json:"template"`
	} `json:"spec"`
}

type nodeClaim struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		NodeClassRef map[string]string                `json:"nodeClassRef"`
		Requirements []corev1.NodeSelectorRequirement `json:"requirements"`
		Taints       []corev1.Taint                   `json:"taints,omitempty"`
		ExpireAfter  string                           `json:"expireAfter,omitempty"`
	} `json:"spec"`
	Status struct {
		ProviderID string              `json:"providerID,omitempty"`
		NodeName   string              `json:"nodeName,omitempty"`
		Capacity   corev1.ResourceList `json:"capacity,omitempty"`
		Conditions []metav1.Condition  `json:"conditions,omitempty"`
	} `json:"status"`
}

type nodeClass struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		NodeRegistrationDelay metav1.Duration `json:"nodeRegistrationDelay"`
	} `json:"spec"`
}

func listAll[T any](ctx context.Context, c client.Reader, version, kind string) ([]T, error) {
	list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": version, "kind": kind + "List"}}
	if err := c.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list the kind %s: %w", kind, err)
	}
	items := make([]T, len(list.Items))
	for k, u := range list.Items {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &items[k]); err != nil {
			return nil, fmt.Errorf("read %s %s: %w", kind, u.GetName(), err)
		}
	}
	return items, nil
}

// save creates or updates a NodeClaim.
func (o *Operator) save(ctx context.Context, c *nodeClaim) error {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
	if err != nil {
		return fmt.Errorf("encode NodeClaim %s: %w", c.Name, err)
	}
	fields["apiVersion"], fields["kind"] = apiVersion, "NodeClaim"
	if c.UID == "" {
		return o.client.Create(ctx, &unstructured.Unstructured{Object: fields})
	}
	return o.client.Update(ctx, &unstructured.Unstructured{Object: fields})
}
