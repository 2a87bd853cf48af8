package stack

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// configureWebhook assigns a local port to the webhook, if the configuration enables one. The manager then gets a copy of the configuration
// that contains this port.
func (s *Stack) configureWebhook() error {
	text, err := os.ReadFile(s.config)
	if err != nil {
		return err
	}
	config := map[string]any{}
	if err := yaml.Unmarshal(text, &config); err != nil {
		return fmt.Errorf("read %s: %w", s.config, err)
	}
	if _, enabled := config["webhook"]; !enabled {
		return nil
	}
	if s.webhookPort, err = localcluster.FreePort(); err != nil {
		return err
	}
	webhook, _ := config["webhook"].(map[string]any)
	s.schedulesByLabel, _ = webhook["scheduleByQueueLabel"].(bool)
	local := map[string]any{"port": s.webhookPort, "hosts": []string{"127.0.0.1"}}
	if s.schedulesByLabel { // Earlier releases, which the tests of upgrades run, do not know this field.
		local["scheduleByQueueLabel"] = true
	}
	config["webhook"] = local
	if text, err = yaml.Marshal(config); err != nil {
		return err
	}
	s.config = filepath.Join(s.Dir, "config.yaml")
	return os.WriteFile(s.config, text, 0o600)
}

// installWebhook registers the webhook, if there is one, and creates its certificate as the chart's Job does.
func (s *Stack) installWebhook(ctx context.Context) error {
	if s.webhookPort == 0 {
		return nil
	}
	isWebhook := func(kind string) bool { return kind == "MutatingWebhookConfiguration" }
	manifest, err := s.Manifests(isWebhook)
	if s.schedulesByLabel {
		manifest, err = s.render(ctx, "configOverrides.webhook.scheduleByQueueLabel=true", isWebhook)
	}
	if err != nil {
		return err
	}
	var c admissionregistrationv1.MutatingWebhookConfiguration
	if err := yaml.Unmarshal([]byte(manifest), &c); err != nil {
		return err
	}
	for k := range c.Webhooks {
		w := &c.Webhooks[k]
		url := fmt.Sprintf("https://127.0.0.1:%d%s", s.webhookPort, *w.ClientConfig.Service.Path)
		w.ClientConfig = admissionregistrationv1.WebhookClientConfig{URL: &url}
		w.TimeoutSeconds = ptr.To[int32](10) // The test machine may be busy.
	}
	if err := s.Client.Create(ctx, &c); err != nil {
		return err
	}
	account, err := s.ServiceAccountKubeconfig(ctx, "capmgr-system", "capmgr-certificate")
	if err != nil {
		return err
	}
	_, text, status, err := s.Capmgr(ctx, "certificate", "--config", s.config, "--kubeconfig", account)
	if err != nil || status != 0 {
		return fmt.Errorf("make the certificate of the webhook: status %d, %s: %w", status, text, err)
	}
	return nil
}

// AwaitWebhook waits until the API server calls the webhook of a running manager and trusts its certificate. Ray pods that are created
// earlier are not scheduled by capmgr.
func (s *Stack) AwaitWebhook(ctx context.Context) error {
	return poll(ctx, "the API server to call the webhook", func(ctx context.Context) (bool, error) {
		// The webhook suspends this RayJob. It has a queue because the configuration may have no default one.
		j := &rayv1.RayJob{
			ObjectMeta: metav1.ObjectMeta{
				Namespace:   "default",
				Name:        "probe",
				Labels:      map[string]string{v1alpha1.QueueLabel: "any"},
				Annotations: map[string]string{v1alpha1.AdmissionAnnotation: v1alpha1.AdmissionSuspendUntilAdmitted},
			},
			Spec: rayv1.RayJobSpec{ShutdownAfterJobFinishes: true},
		}
		err := s.Client.Create(ctx, j, client.DryRunAll)
		return err == nil && j.Spec.Suspend, nil //nolint:nilerr // not available yet
	})
}
