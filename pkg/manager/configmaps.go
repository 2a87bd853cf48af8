package manager

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/state"
)

// watchConfigMaps watches the metadata of ConfigMaps, so that pods can wait for the ConfigMaps they need. It must be called before Start.
func (c *clusterState) watchConfigMaps() error {
	pods := c.informers.Core().V1().Pods().Informer()
	if err := pods.SetTransform(guardedTransform(state.TrimKeepingConfigMaps)); err != nil {
		return fmt.Errorf("watch the ConfigMaps of pods: %w", err)
	}
	informer := c.metadataInformers.ForResource(corev1.SchemeGroupVersion.WithResource("configmaps")).Informer()
	registration, err := informer.AddEventHandler(guardedHandler{c.cache.ConfigMaps()})
	if err != nil {
		return fmt.Errorf("watch ConfigMaps: %w", err)
	}
	c.hasSynced = append(c.hasSynced, registration.HasSynced)
	return nil
}
