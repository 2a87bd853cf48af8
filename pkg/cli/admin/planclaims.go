package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// Without a cluster, nothing is known about volumes or about other devices than GPUs, so the pods are planned without these claims.

func isClaim(u *unstructured.Unstructured) bool {
	return isResourceClaim(u) || u.GroupVersionKind().GroupKind() == schema.GroupKind{Kind: "PersistentVolumeClaim"}
}

func isResourceClaim(u *unstructured.Unstructured) bool {
	return u.GroupVersionKind().Group == resourcev1.GroupName && (u.GetKind() == "ResourceClaim" || u.GetKind() == "ResourceClaimTemplate")
}

// assumedClaims says how the claims of some workloads are simulated.
type assumedClaims struct {
	// objects has the ResourceClaims and templates that request GPUs, and the DeviceClass for them.
	objects []runtime.Object
	// These are the names of the claims for GPUs, and of those that have been removed from the pods.
	forGPUs, forVolumes, forOtherDevices map[string]bool
}

// assumeClaims removes the claims that cannot be simulated from the pods in some manifests.
func assumeClaims(all []*unstructured.Unstructured, namespace string) (*assumedClaims, error) {
	c := &assumedClaims{forGPUs: map[string]bool{}, forVolumes: map[string]bool{}, forOtherDevices: map[string]bool{}}
	class := controlplane.GPUDeviceClass()
	for _, u := range all {
		if !isResourceClaim(u) || !requestsClass(u, class.Name) {
			continue
		}
		claim, err := decodeClaim(u, namespace)
		if err != nil {
			return nil, err
		}
		c.objects, c.forGPUs[u.GetName()] = append(c.objects, claim), true
	}
	if len(c.objects) > 0 {
		c.objects = append(c.objects, class)
	}
	for _, u := range all {
		visitFields(u.Object, func(spec map[string]any) {
			if volumes, is := spec["volumes"].([]any); is {
				spec["volumes"] = slices.DeleteFunc(volumes, c.assumesVolume)
			}
			if claims, is := spec["resourceClaims"].([]any); is {
				spec["resourceClaims"] = slices.DeleteFunc(claims, c.assumesDevices)
			}
		})
	}
	return c, nil
}

func requestsClass(claim *unstructured.Unstructured, class string) (found bool) {
	visitFields(claim.Object, func(request map[string]any) { found = found || textAt(request, "deviceClassName") == class })
	return found
}

func decodeClaim(u *unstructured.Unstructured, namespace string) (runtime.Object, error) {
	if version := resourcev1.SchemeGroupVersion.String(); u.GetAPIVersion() != version {
		return nil, fmt.Errorf("%s: apiVersion must be %s", manifest.NameOf(u), version)
	}
	if err := checkQuantities(u); err != nil {
		return nil, err
	}
	visitFields(u.Object, setRequestDefaults)
	u.SetNamespace(cmp.Or(u.GetNamespace(), namespace))
	u.SetUID(types.UID(u.GetNamespace() + "/" + manifest.NameOf(u)))
	claim, unknownFields, err := manifest.Decode(u, manager.Scheme())
	if err = cmp.Or(append(unknownFields, err)...); err != nil {
		return nil, fmt.Errorf("%s: %w", manifest.NameOf(u), err)
	}
	return claim, nil
}

// setRequestDefaults completes a request for devices as the API server does. It leaves other objects unchanged.
func setRequestDefaults(request map[string]any) {
	const exactCount = string(resourcev1.DeviceAllocationModeExactCount)
	if request["deviceClassName"] == nil || cmp.Or(textAt(request, "allocationMode"), exactCount) != exactCount {
		return
	}
	request["allocationMode"] = exactCount
	if request["count"] == nil {
		request["count"] = int64(1)
	}
}

func (c *assumedClaims) assumesVolume(volume any) bool {
	fields, _ := volume.(map[string]any)
	name := textAt(volume, "persistentVolumeClaim", "claimName")
	if fields["ephemeral"] != nil {
		name = textAt(volume, "name")
	}
	if name != "" {
		c.forVolumes[name] = true
	}
	return name != ""
}

func (c *assumedClaims) assumesDevices(claim any) bool {
	name := cmp.Or(textAt(claim, "resourceClaimTemplateName"), textAt(claim, "resourceClaimName"))
	if name == "" || c.forGPUs[name] {
		return false
	}
	c.forOtherDevices[name] = true
	return true
}

// textAt returns the string at a path within an object, or "" if there is none.
func textAt(object any, path ...string) string {
	fields, _ := object.(map[string]any)
	text, _, _ := unstructured.NestedString(fields, path...)
	return text
}

func (c *assumedClaims) assumptions() (list []string) {
	add := func(assumption string, names map[string]bool) {
		if len(names) > 0 {
			list = append(list, assumption+": "+strings.Join(slices.Sorted(maps.Keys(names)), ", "))
		}
	}
	add("these volume claims exist, and every node can mount them", c.forVolumes)
	add("NVIDIA's DRA driver offers the GPUs for these claims", c.forGPUs)
	add("these resource claims exist, fit every node, and request no GPUs", c.forOtherDevices)
	return list
}
