package fakekarpenter

import (
	"errors"
	"reflect"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Cloud launches and terminates the instances of NodeClaims. Its methods must not call the Karpenter.
type Cloud interface {
	// Launch returns the provider ID of a new instance. Its error may wrap ErrInsufficientCapacity.
	Launch(c *Claim) (providerID string, err error)
	// Drain evicts the pods of an instance that may be evicted, and reports whether none are left.
	Drain(providerID string) (done bool)
	// Terminate begins to terminate an instance. It is called until the instance is gone.
	Terminate(providerID string)
	// State says whether an instance exists, and whether it has registered as a node.
	State(providerID string) (exists, registered bool)
}

// ErrInsufficientCapacity makes Karpenter give up a NodeClaim. Its provider for AWS also uses it for exceeded quotas.
var ErrInsufficientCapacity = errors.New("insufficient capacity")

const (
	launchTimeout       = 5 * time.Minute
	registrationTimeout = 15 * time.Minute
	eventDelay          = 300 * time.Millisecond
	hashAnnotation      = "karpenter.sh/nodepool-hash"
)

// Claim is a NodeClaim, with what the controllers remember about it.
type Claim struct {
	*unstructured.Unstructured

	next        time.Time     // next is when the controllers take their next step.
	pause       time.Duration // pause is the wait after the next failed launch.
	providerID  string        // providerID is known here before it appears in the status.
	registered  bool
	reservation string
}

// Required returns the first value that the NodeClaim requires for a label.
func (c *Claim) Required(key string) string {
	all, _, _ := unstructured.NestedSlice(c.Object, "spec", "requirements")
	for _, item := range all {
		r, _ := item.(map[string]any)
		if values, _, _ := unstructured.NestedStringSlice(r, "values"); r["key"] == key && r["operator"] == "In" {
			return values[0]
		}
	}
	return ""
}

// reconcile takes the next step for a NodeClaim, if it is due.
func (k *Karpenter) reconcile(c *Claim) {
	if time.Now().Before(c.next) {
		return
	}
	c.next = time.Now().Add(k.delay(c.GetName()))
	switch {
	case len(c.GetFinalizers()) == 0:
		c.SetFinalizers([]string{"karpenter.sh/termination"})
		c.setCondition("Launched", "Unknown", "AwaitingReconciliation", "object is awaiting reconciliation")
		k.launch(c)
	case c.providerID != "" && c.text("status", "providerID") == "":
		c.set(c.providerID, "status", "providerID")
		c.describeInstance()
		c.setCondition("Launched", "True", "Launched", "")
	case c.GetDeletionTimestamp() != nil:
		k.finalize(c)
	case c.providerID == "":
		k.launch(c)
	default:
		k.watch(c)
	}
}

func (k *Karpenter) launch(c *Claim) {
	var err error
	switch c.providerID, err = k.createInstance(c); {
	case err == nil:
	case errors.Is(err, ErrInsufficientCapacity):
		k.events = append(k.events, corev1.Event{
			ObjectMeta:     metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(time.Now().Add(eventDelay))},
			InvolvedObject: corev1.ObjectReference{Name: c.GetName()},
			Reason:         "InsufficientCapacityError",
			Message:        "NodeClaim " + c.GetName() + " event: " + err.Error(),
		})
		k.delete(c)
	case c.age() > launchTimeout:
		k.delete(c)
	default:
		c.setCondition("Launched", "Unknown", "LaunchFailed", err.Error())
		c.next, c.pause = time.Now().Add(c.pause), min(2*c.pause, time.Minute)
	}
}

// watch follows a NodeClaim that has an instance.
func (k *Karpenter) watch(c *Claim) {
	exists, registered := k.cloud.State(c.providerID)
	if registered && !c.registered {
		c.registered = true
		c.setCondition("Registered", "True", "Registered", "")
	}
	pool := k.objects[[2]string{"NodePool", c.GetLabels()["karpenter.sh/nodepool"]}]
	if hash := c.GetAnnotations()[hashAnnotation]; pool != nil && hash != "" && hash != pool.GetAnnotations()[hashAnnotation] {
		c.setCondition("Drifted", "True", "NodePoolDrifted", "NodePoolDrifted")
	}
	lifetime, err := time.ParseDuration(c.text("spec", "expireAfter"))
	isExpired := err == nil && c.age() > lifetime
	// Karpenter notices the loss of an instance only through its node. If the instance is lost before it has
	// registered, Karpenter keeps waiting for it.
	if isExpired || c.registered && !exists || !c.registered && c.age() > registrationTimeout {
		k.delete(c)
	}
}

// finalize follows pkg/controllers/node/termination/controller.go in sigs.k8s.io/karpenter.
func (k *Karpenter) finalize(c *Claim) {
	if c.providerID != "" {
		if !k.cloud.Drain(c.providerID) {
			return
		}
		k.cloud.Terminate(c.providerID)
		c.setCondition("InstanceTerminating", "True", "InstanceTerminating", "")
		if exists, _ := k.cloud.State(c.providerID); exists {
			return
		}
	}
	delete(k.claims, c.GetName())
}

func (c *Claim) age() time.Duration { return time.Since(c.GetCreationTimestamp().Time) }

func (c *Claim) text(path ...string) string {
	text, _, _ := unstructured.NestedString(c.Object, path...)
	return text
}

func (c *Claim) set(value any, path ...string) {
	if old, _, _ := unstructured.NestedFieldNoCopy(c.Object, path...); reflect.DeepEqual(old, value) {
		return
	}
	if err := unstructured.SetNestedField(c.Object, value, path...); err != nil {
		panic(err)
	}
	version, _ := strconv.Atoi(c.GetResourceVersion())
	c.SetResourceVersion(strconv.Itoa(version + 1))
}

func (c *Claim) setCondition(kind, status, reason, message string) {
	all, _, _ := unstructured.NestedSlice(c.Object, "status", "conditions")
	since := any(time.Now().UTC().Format(time.RFC3339))
	all = slices.DeleteFunc(all, func(item any) bool {
		old, _ := item.(map[string]any)
		if old["type"] == kind && old["status"] == status {
			since = old["lastTransitionTime"]
		}
		return old["type"] == kind
	})
	now := map[string]any{"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": since}
	c.set(append(all, now), "status", "conditions")
}
