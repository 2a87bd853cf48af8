package ray

import (
	"cmp"
	"net"
	"net/netip"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/utils/ptr"
)

// Head is the address of a Ray head and the credentials it requires.
type Head struct {
	UID       string // This is the UID of the RayCluster.
	Namespace string
	Name      string
	Address   string // This is the host:port of the GCS.
	Dashboard string // This is the host:port of the dashboard.

	Authentication Authentication
	TLS            bool // The head requires a client certificate.
}

// Authentication is what a head requires of its clients.
type Authentication string

// These are the kinds of authentication. The empty value means that the head requires none.
const (
	TokenOfKubeRay  Authentication = "TokenOfKubeRay"  // KubeRay creates a token for each RayCluster.
	TokenOfUser     Authentication = "TokenOfUser"     // The token is in a Secret that the RayCluster names.
	KubernetesToken Authentication = "KubernetesToken" //nolint:gosec // This is not a secret. It means a token with access to the RayCluster.

	// CertificateOfKubeRay is signed by an authority that KubeRay creates for each RayCluster.
	CertificateOfKubeRay Authentication = "CertificateOfKubeRay"
)

// These are the default ports of a head.
const gcsPort, dashboardPort = "6379", "8265"

// HeadOf returns the head of a RayCluster, given the IP address of its head pod. It returns false if the head cannot be polled. The
// address in the RayCluster's status is not used, because tenants may be able to write it.
func HeadOf(rc *rayv1.RayCluster, ip string) (Head, bool) {
	a, err := netip.ParseAddr(ip)
	if err != nil || a.IsLoopback() || a.IsLinkLocalUnicast() || a.IsUnspecified() ||
		rc.DeletionTimestamp != nil || Suspended(rc) || ReplicasOwnerOf(rc) == "" {
		return Head{}, false
	}
	params := rc.Spec.HeadGroupSpec.RayStartParams
	h := Head{
		UID:       string(rc.UID),
		Namespace: rc.Namespace,
		Name:      rc.Name,
		Address:   net.JoinHostPort(ip, cmp.Or(params["port"], gcsPort)),
		Dashboard: net.JoinHostPort(ip, cmp.Or(params["dashboard-port"], dashboardPort)),
		TLS:       usesTLS(rc),
	}
	if o := rc.Spec.AuthOptions; o != nil && o.Mode == rayv1.AuthModeToken {
		switch {
		case ptr.Deref(o.EnableK8sTokenAuth, false):
			h.Authentication = KubernetesToken
		case ptr.Deref(o.SecretName, "") != "":
			h.Authentication = TokenOfUser
		default:
			h.Authentication = TokenOfKubeRay
		}
	}
	if o := rc.Spec.TLSOptions; o != nil && ptr.Deref(o.Enabled, false) {
		h.Authentication = CertificateOfKubeRay
	}
	return h, true
}

// usesTLS reports whether the head sets RAY_USE_TLS.
func usesTLS(rc *rayv1.RayCluster) bool {
	for _, c := range rc.Spec.HeadGroupSpec.Template.Spec.Containers {
		for _, e := range c.Env {
			if e.Name == "RAY_USE_TLS" && (e.Value == "1" || strings.EqualFold(e.Value, "true")) {
				return true
			}
		}
	}
	return false
}

// DeniesIngress reports whether KubeRay creates a NetworkPolicy that limits who can connect to the head.
func DeniesIngress(rc *rayv1.RayCluster) bool {
	policy := rc.Spec.NetworkPolicy
	return policy != nil && ptr.Deref(policy.Mode, rayv1.NetworkPolicyDenyAll) != rayv1.NetworkPolicyDenyAllEgress
}
