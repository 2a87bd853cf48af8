package ledger

import (
	"context"
	"encoding/json"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// dataKey is the key in the binaryData of each ConfigMap.
const dataKey = "ledger.json.gz"

type configMaps struct {
	client            corev1client.ConfigMapInterface
	namespace, prefix string
}

// InConfigMaps returns the Store of a cluster. The ConfigMaps are in the namespace of the manager's Lease, and their names
// begin with its name, as in capmgr-ledger.
func InConfigMaps(client corev1client.ConfigMapsGetter, lease v1alpha1.LeaderElection) Store {
	return configMaps{client.ConfigMaps(lease.Namespace), lease.Namespace, lease.Name + "-"}
}

// Read implements Store.
func (s configMaps) Read(ctx context.Context, name string) (Object, error) {
	m, err := s.client.Get(ctx, s.prefix+name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return Object{}, nil
	}
	if err != nil {
		return Object{}, fmt.Errorf("get ConfigMap %s/%s: %w", s.namespace, s.prefix+name, err)
	}
	return Object{Data: m.BinaryData[dataKey], Version: m.ResourceVersion, FullName: s.prefix + name}, nil
}

// Write implements Store.
func (s configMaps) Write(ctx context.Context, name string, o Object) (version string, err error) {
	name = s.prefix + name
	if o.Version == "" {
		if o.Version, err = s.create(ctx, name); err != nil {
			return "", err
		}
	}
	patch, err := json.Marshal(map[string]any{
		"metadata":   map[string]string{"resourceVersion": o.Version},
		"binaryData": map[string][]byte{dataKey: o.Data},
	})
	if err != nil {
		return "", err
	}
	m, err := s.client.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return "", ErrConflict
	}
	if err != nil {
		return "", fmt.Errorf("write ConfigMap %s/%s: %w", s.namespace, name, err)
	}
	return m.ResourceVersion, nil
}

// create makes an empty ConfigMap. It uses server-side apply, because RBAC cannot confine an ordinary create to some names.
func (s configMaps) create(ctx context.Context, name string) (version string, err error) {
	empty := corev1apply.ConfigMap(name, s.namespace).WithLabels(map[string]string{"app.kubernetes.io/component": "capmgr-ledger"})
	m, err := s.client.Apply(ctx, empty, metav1.ApplyOptions{FieldManager: "capmgr-ledger", Force: true})
	if err != nil {
		return "", fmt.Errorf("create ConfigMap %s/%s: %w", s.namespace, name, err)
	}
	if len(m.BinaryData[dataKey]) > 0 {
		return "", ErrConflict
	}
	return m.ResourceVersion, nil
}
