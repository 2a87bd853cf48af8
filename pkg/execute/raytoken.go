package execute

import (
	"context"
	"encoding/base64"
	"fmt"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// RayToken returns the token that KubeRay has created for the head of a RayCluster. capmgr may not read Secrets, so it
// sends an empty patch of the RayCluster as a dry run, and the admission policy capmgr-ray-tokens adds the token to the
// answer. This changes nothing, and standbys may call it too.
func RayToken(ctx context.Context, c client.Client, head ray.Head) (string, error) {
	rc := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: head.Namespace, Name: head.Name}}
	rc.SetGroupVersionKind(rayv1.SchemeGroupVersion.WithKind("RayCluster"))
	empty := fmt.Appendf(nil, `{"metadata":{"uid":%q}}`, head.UID) // This fails for a new RayCluster of the same name.
	if err := c.Patch(ctx, rc, client.RawPatch(types.MergePatchType, empty), client.DryRunAll); err != nil {
		return "", fmt.Errorf("%w: %w", gcs.NoCredentials("the API server does not return the token"), err)
	}
	encoded, ok := rc.Annotations[v1alpha1.RayTokenAnnotation]
	if !ok {
		return "", gcs.NoCredentials("KubeRay has not created the token, " +
			"or the admission policy capmgr-ray-tokens is missing, which requires Kubernetes 1.36")
	}
	token, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return "", gcs.NoCredentials("the token is not valid base64")
	}
	return string(token), nil
}
