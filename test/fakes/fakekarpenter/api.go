package fakekarpenter

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// Karpenter holds the objects and runs the controllers. Each call of its API first lets the controllers catch up with the time.
type Karpenter struct {
	cloud Cloud
	delay func(claim string) time.Duration

	mu sync.Mutex
	// objects has the NodePools and node classes by kind and name.
	objects map[[2]string]*unstructured.Unstructured
	claims  map[string]*Claim
	events  []corev1.Event

	unavailableUntil map[Offering]time.Time
	reservationSizes map[string]int
}

// New returns a Karpenter without objects. delay returns how long the next step for a NodeClaim takes.
func New(cloud Cloud, delay func(claim string) time.Duration) *Karpenter {
	return &Karpenter{
		cloud: cloud, delay: delay, objects: map[[2]string]*unstructured.Unstructured{}, claims: map[string]*Claim{},
		unavailableUntil: map[Offering]time.Time{}, reservationSizes: map[string]int{},
	}
}

// NodePool returns the manifests of a NodePool without any restrictions, and of its node class with subnets in some zones.
func NodePool(name string, zones ...string) string {
	return fmt.Sprintf(`
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: %s}
spec: {template: {spec: {nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}, expireAfter: 720h}}}
---
apiVersion: karpenter.k8s.aws/v1
kind: EC2NodeClass
metadata: {name: default}
spec: {blockDeviceMappings: [{ebs: {volumeSize: 80Gi}}]}
status: {subnets: [{zone: %s}]}
`, name, strings.Join(zones, "}, {zone: "))
}

// Apply creates or replaces the NodePools and node classes in some YAML documents. It panics if they are invalid.
func (k *Karpenter) Apply(manifests string) {
	defer k.lock()()
	for _, text := range strings.Split(manifests, "\n---\n") {
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), u); err != nil {
			panic(err)
		}
		k.objects[[2]string{u.GetKind(), u.GetName()}] = u
	}
}

// Remove deletes a NodePool or a node class.
func (k *Karpenter) Remove(kind, name string) {
	defer k.lock()()
	delete(k.objects, [2]string{kind, name})
}

// Reconcile lets the controllers catch up with the time. They take at most one step for each NodeClaim.
func (k *Karpenter) Reconcile() { k.lock()() }

// Claims returns copies of the NodeClaims, sorted by name.
func (k *Karpenter) Claims() (claims []*unstructured.Unstructured) {
	defer k.lock()()
	for _, name := range slices.Sorted(maps.Keys(k.claims)) {
		claims = append(claims, k.claims[name].DeepCopy())
	}
	return claims
}

// lock locks the objects and lets the controllers catch up with the time. It returns the function that unlocks them.
func (k *Karpenter) lock() (unlock func()) {
	k.mu.Lock()
	for _, name := range slices.Sorted(maps.Keys(k.claims)) {
		k.reconcile(k.claims[name])
	}
	return k.mu.Unlock
}

// RESTMapper knows the node class of Karpenter's provider for AWS.
func (*Karpenter) RESTMapper() meta.RESTMapper {
	version := schema.GroupVersion{Group: "karpenter.k8s.aws", Version: "v1"}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{version})
	mapper.Add(version.WithKind("EC2NodeClass"), meta.RESTScopeRoot)
	return mapper
}

// Get reads a NodePool or a node class into an unstructured object.
func (k *Karpenter) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	defer k.lock()()
	kind := into.GetObjectKind().GroupVersionKind().Kind
	u, ok := into.(*unstructured.Unstructured)
	found := k.objects[[2]string{kind, key.Name}]
	if !ok || found == nil {
		return apierrors.NewNotFound(schema.GroupResource{Resource: kind}, key.Name)
	}
	found.DeepCopyInto(u)
	return nil
}

// List lists events by their fields, or NodeClaims by their labels.
func (k *Karpenter) List(_ context.Context, into client.ObjectList, options ...client.ListOption) error {
	defer k.lock()()
	o := (&client.ListOptions{LabelSelector: labels.Everything(), FieldSelector: fields.Everything()}).ApplyOptions(options)
	switch list := into.(type) {
	case *corev1.EventList:
		for _, e := range k.events {
			isWritten := !time.Now().Before(e.CreationTimestamp.Time)
			if isWritten && o.FieldSelector.Matches(fields.Set{"involvedObject.name": e.InvolvedObject.Name, "reason": e.Reason}) {
				list.Items = append(list.Items, e)
			}
		}
	case *unstructured.UnstructuredList:
		for _, name := range slices.Sorted(maps.Keys(k.claims)) {
			if c := k.claims[name]; o.LabelSelector.Matches(labels.Set(c.GetLabels())) {
				list.Items = append(list.Items, *c.DeepCopy())
			}
		}
	default:
		return fmt.Errorf("cannot list %T", into)
	}
	return nil
}

var nodeClaims = schema.GroupResource{Group: "karpenter.sh", Resource: "nodeclaims"}

// Create creates a NodeClaim from an unstructured object.
func (k *Karpenter) Create(_ context.Context, o client.Object, _ ...client.CreateOption) error {
	defer k.lock()()
	u, ok := o.(*unstructured.Unstructured)
	if !ok || u.GetKind() != "NodeClaim" {
		return fmt.Errorf("cannot create %T", o)
	}
	if k.claims[u.GetName()] != nil {
		return apierrors.NewAlreadyExists(nodeClaims, u.GetName())
	}
	c := &Claim{Unstructured: u.DeepCopy(), next: time.Now().Add(k.delay(u.GetName())), pause: time.Second}
	c.SetCreationTimestamp(metav1.Now())
	c.SetResourceVersion("1")
	if c.text("spec", "expireAfter") == "" {
		c.set("720h", "spec", "expireAfter")
	}
	k.claims[c.GetName()] = c
	return nil
}

// Delete deletes a NodeClaim.
func (k *Karpenter) Delete(_ context.Context, o client.Object, options ...client.DeleteOption) error {
	defer k.lock()()
	c := k.claims[o.GetName()]
	if c == nil {
		return apierrors.NewNotFound(nodeClaims, o.GetName())
	}
	if only := (&client.DeleteOptions{}).ApplyOptions(options).Preconditions; only != nil && only.ResourceVersion != nil &&
		*only.ResourceVersion != c.GetResourceVersion() {
		return apierrors.NewConflict(nodeClaims, o.GetName(), errors.New("the precondition has failed"))
	}
	k.delete(c)
	return nil
}

func (k *Karpenter) delete(c *Claim) {
	switch {
	case len(c.GetFinalizers()) == 0:
		delete(k.claims, c.GetName())
	case c.GetDeletionTimestamp() == nil:
		c.SetDeletionTimestamp(new(metav1.Now()))
	}
}
