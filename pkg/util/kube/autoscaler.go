package kube

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
)

// autoscalerSigns are the objects by which the node autoscalers are recognized. Cluster Autoscaler writes its status into the namespace in
// which it runs, and that can be any namespace.
var autoscalerSigns = []struct {
	autoscaler    string
	resource      schema.GroupVersionResource
	fieldSelector string
}{
	{"Karpenter", schema.GroupVersionResource{Group: "karpenter.sh", Version: "v1", Resource: "nodepools"}, ""},
	{"Cluster Autoscaler", schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}, "metadata.name=cluster-autoscaler-status"},
}

// FindAutoscaler returns the name of the autoscaler that adds nodes to a cluster, or "" if there is none. It returns an error only if it
// has found none and could not look everywhere.
func FindAutoscaler(ctx context.Context, client dynamic.Interface) (name string, err error) {
	var errs []error
	for _, sign := range autoscalerSigns {
		// The resource version lets the API server answer from its cache, instead of reading every ConfigMap from etcd.
		list, err := client.Resource(sign.resource).List(ctx, metav1.ListOptions{FieldSelector: sign.fieldSelector, ResourceVersion: "0"})
		switch {
		case apierrors.IsNotFound(err):
		case err != nil:
			errs = append(errs, fmt.Errorf("look for %s: %w", sign.autoscaler, err))
		case len(list.Items) > 0:
			return sign.autoscaler, nil
		}
	}
	return "", errors.Join(errs...)
}
