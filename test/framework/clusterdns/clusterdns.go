// Package clusterdns is the DNS server for pods that really run in a test. It resolves the name of a Service to the
// addresses of its running pods, as for the headless Service by which Ray workers find their head. It forwards no
// query to another server.
package clusterdns

import (
	"context"
	"errors"
	"net"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"
)

// Serve answers the queries that arrive at conn. When ctx ends, it closes conn and returns.
func Serve(ctx context.Context, conn net.PacketConn, kube kubernetes.Interface) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	buffer := make([]byte, 1500)
	for {
		n, from, err := conn.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		if answer := answerTo(ctx, kube, buffer[:n]); answer != nil {
			_, _ = conn.WriteTo(answer, from)
		}
	}
}

func answerTo(ctx context.Context, kube kubernetes.Interface, query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response, m.Authoritative, m.RecursionAvailable = true, true, false
	m.Answers, m.Authorities, m.Additionals = nil, nil, nil
	addresses := podsBehind(ctx, kube, q.Name.String())
	if addresses == nil {
		m.RCode = dnsmessage.RCodeNameError
	}
	for _, a := range addresses {
		if ip := net.ParseIP(a).To4(); ip != nil && q.Type == dnsmessage.TypeA {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{
					Name: q.Name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET, TTL: 1,
				},
				Body: &dnsmessage.AResource{A: [4]byte(ip)}})
		}
	}
	out, err := m.Pack()
	if err != nil {
		return nil
	}
	return out
}

// podsBehind returns the addresses of the pods of a Service, or nil if it does not exist.
func podsBehind(ctx context.Context, kube kubernetes.Interface, name string) []string {
	parts := strings.SplitN(strings.TrimSuffix(name, "."), ".", 3)
	if len(parts) != 3 || parts[2] != "svc.cluster.local" {
		return nil
	}
	s, err := kube.CoreV1().Services(parts[1]).Get(ctx, parts[0], metav1.GetOptions{})
	if err != nil {
		return nil
	}
	pods, err := kube.CoreV1().Pods(parts[1]).List(ctx, metav1.ListOptions{
		LabelSelector: labels.Set(s.Spec.Selector).String(),
	})
	if err != nil {
		return nil
	}
	out := []string{}
	for _, p := range pods.Items {
		if p.Status.Phase == corev1.PodRunning {
			out = append(out, p.Status.PodIP)
		}
	}
	return out
}
