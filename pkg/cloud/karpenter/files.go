package karpenter

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Files is a read-only Client for NodePools and node classes that are in no cluster.
type Files struct {
	// NodePools has the names of the NodePools.
	NodePools []string
	// Assumptions says what had to be filled in.
	Assumptions []string

	objects []*unstructured.Unstructured
}

// DescribesNodes reports whether an object is a NodePool or one of the node classes of AWS.
func DescribesNodes(u *unstructured.Unstructured) bool {
	return slices.Contains([]string{"NodePool.karpenter.sh", "EC2NodeClass.karpenter.k8s.aws", "NodeClass." + autoModeGroup},
		u.GroupVersionKind().GroupKind().String())
}

// ReadFiles picks the NodePools and node classes from some objects.
func ReadFiles(ctx context.Context, objects []*unstructured.Unstructured) (*Files, error) {
	const maxObjects = 100
	f := &Files{}
	for _, u := range objects {
		switch kind := u.GroupVersionKind(); {
		case !DescribesNodes(u):
		case kind.Version != NodePoolKind.Version:
			return nil, fmt.Errorf("%s %s: apiVersion must be %s/v1", kind.Kind, u.GetName(), kind.Group)
		case u.GetName() == "", f.find(kind, u.GetName()) != nil:
			return nil, fmt.Errorf("each %s needs its own metadata.name; got %q", kind.Kind, u.GetName())
		case len(f.objects) == maxObjects:
			return nil, fmt.Errorf("the files may have at most %d NodePools and node classes", maxObjects)
		default:
			f.objects = append(f.objects, u.DeepCopy())
			if kind == NodePoolKind {
				f.NodePools = append(f.NodePools, u.GetName())
			}
		}
	}
	for _, name := range f.NodePools {
		if err := f.complete(ctx, name); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// complete adds the node class and the zones of a NodePool if the files lack them. In a cluster, Karpenter finds the zones from the subnets.
func (f *Files) complete(ctx context.Context, name string) error {
	pool, err := get[nodePool](ctx, f, NodePoolKind, name)
	if err != nil {
		return err
	}
	ref := pool.Spec.Template.Spec.NodeClassRef
	if ref.Group == "" || ref.Kind == "" || ref.Name == "" {
		return fmt.Errorf("NodePool %s: spec.template.spec.nodeClassRef needs a group, a kind and a name", name)
	}
	if kind := (schema.GroupVersionKind{Group: ref.Group, Version: NodePoolKind.Version, Kind: ref.Kind}); f.find(kind, ref.Name) == nil {
		class := &unstructured.Unstructured{}
		class.SetGroupVersionKind(kind)
		class.SetName(ref.Name)
		f.objects = append(f.objects, class)
		f.Assumptions = append(f.Assumptions, fmt.Sprintf("%s %s, which is not in the files, has the default disk and kubelet settings", ref.Kind, ref.Name))
	}
	b, err := New(f).readBlueprint(ctx, name)
	if err != nil {
		return err
	}
	if len(b.class.Spec.ReservationTerms) > 0 && len(b.class.Status.CapacityReservations) == 0 {
		f.Assumptions = append(f.Assumptions,
			fmt.Sprintf("NodePool %s has no capacity reservations, because the status of %s %s lists none", name, ref.Kind, ref.Name))
	}
	if len(b.class.Status.Subnets)+len(b.zones(cloud.GroupConfig{})) > 0 {
		return nil
	}
	const region = catalog.PriceRegion
	f.Assumptions = append(f.Assumptions, fmt.Sprintf("NodePool %s has subnets in the zones a, b and c of %s, because its requirements name no zones", name, region))
	fields, path := f.find(NodePoolKind, name).Object, []string{"spec", "template", "spec", "requirements"}
	required, _, _ := unstructured.NestedSlice(fields, path...)
	zones := map[string]any{"key": corev1.LabelTopologyZone, "operator": "In", "values": []any{region + "a", region + "b", region + "c"}}
	return unstructured.SetNestedSlice(fields, append(required, zones), path...)
}

func (f *Files) find(kind schema.GroupVersionKind, name string) *unstructured.Unstructured {
	for _, u := range f.objects {
		if u.GroupVersionKind() == kind && u.GetName() == name {
			return u
		}
	}
	return nil
}

// Get implements Client for unstructured objects.
func (f *Files) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	kind := o.GetObjectKind().GroupVersionKind()
	found := f.find(kind, key.Name)
	out, isUnstructured := o.(*unstructured.Unstructured)
	if found == nil || !isUnstructured {
		return apierrors.NewNotFound(schema.GroupResource{Group: kind.Group, Resource: kind.Kind}, key.Name)
	}
	found.DeepCopyInto(out)
	return nil
}

// List implements Client. A Provider lists only NodeClaims, and there are none.
func (*Files) List(context.Context, client.ObjectList, ...client.ListOption) error { return nil }

// RESTMapper implements Client.
func (f *Files) RESTMapper() meta.RESTMapper {
	var versions []schema.GroupVersion
	for _, u := range f.objects {
		versions = append(versions, u.GroupVersionKind().GroupVersion())
	}
	mapper := meta.NewDefaultRESTMapper(versions)
	for _, u := range f.objects {
		mapper.Add(u.GroupVersionKind(), meta.RESTScopeRoot)
	}
	return mapper
}

// Create implements Client, and always fails.
func (*Files) Create(context.Context, client.Object, ...client.CreateOption) error {
	return errors.ErrUnsupported
}

// Delete implements Client, and always fails.
func (*Files) Delete(context.Context, client.Object, ...client.DeleteOption) error {
	return errors.ErrUnsupported
}
