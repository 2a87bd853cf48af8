package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
)

// TestMetricsPermission reads the metrics of a replica that is not the leader.
func TestMetricsPermission(t *testing.T) {
	s := sharedEnv(t, "metrics")
	replica, err := s.LaunchManager(t.Context(), "capmgr-metrics")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := replica.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	s.create(t, &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "e2e-prometheus"},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "capmgr-metrics-reader"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: "metrics", Name: "prometheus"}}})
	for account, want := range map[string]int{
		"prometheus": http.StatusOK, "tenant": http.StatusForbidden, "": http.StatusUnauthorized,
	} {
		token := ""
		if account != "" {
			s.create(t, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "metrics", Name: account}})
			path, err := s.ServiceAccountKubeconfig(t.Context(), "metrics", account)
			if err != nil {
				t.Fatal(err)
			}
			config, err := clientcmd.BuildConfigFromFlags("", path)
			if err != nil {
				t.Fatal(err)
			}
			token = config.BearerToken
		}
		eventually(t, time.Minute, fmt.Sprintf("status %d for account %q", want, account), func(
			ctx context.Context,
		) (bool, string, error) {
			status, text, err := readMetrics(ctx, replica.Metrics, token)
			if err != nil {
				return false, err.Error(), nil //nolint:nilerr // not listening yet
			}
			return status == want && (want == http.StatusOK) == strings.Contains(text, "\ncapmgr_"),
				fmt.Sprintf("status %d: %.200s", status, text), nil
		})
	}
}

func readMetrics(ctx context.Context, address, token string) (status int, text string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/metrics", nil)
	if err != nil {
		return 0, "", err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // as the ServiceMonitor has it
	defer transport.CloseIdleConnections()
	resp, err := (&http.Client{Transport: transport}).Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}
