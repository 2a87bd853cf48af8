// Package clusterdns is the DNS server for pods that really run in a test. It resolves the name of a Service to the addresses of its
// running pods, as cluster DNS does for the headless Service through which Ray workers find their head. It never forwards a query to
// another server.
package clusterdns

import (
	"context"
	"errors"
	"net"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
)

// Serve answers the queries that arrive at conn. When ctx ends, it closes conn and returns.
//
// The answers come from informers. Ray gives up on a name after 5 seconds, and a busy API server can take longer than that.
func Serve(ctx context.Context, conn net.PacketConn, kube kubernetes.Interface) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	factory := informers.NewSharedInformerFactory(kube, 0)
	r := resolver{services: factory.Core().V1().Services().Lister(), pods: factory.Core().V1().Pods().Lister()}
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	buffer := make([]byte, 1500)
	for {
		n, from, err := conn.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		if answer := r.answerTo(buffer[:n]); answer != nil {
			_, _ = conn.WriteTo(answer, from)
		}
	}
}

type resolver struct {
	services corelisters.ServiceLister
	pods     corelisters.PodLister
}

func (r resolver) answerTo(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response, m.Authoritative, m.RecursionAvailable = true, true, false
	m.Answers, m.Authorities, m.Additionals = nil, nil, nil
	addresses := r.podsBehind(q.Name.String())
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
func (r resolver) podsBehind(name string) []string {
	parts := strings.SplitN(strings.TrimSuffix(name, "."), ".", 3)
	if len(parts) != 3 || parts[2] != "svc.cluster.local" {
		return nil
	}
	s, err := r.services.Services(parts[1]).Get(parts[0])
	if err != nil {
		return nil
	}
	pods, err := r.pods.Pods(parts[1]).List(labels.SelectorFromSet(s.Spec.Selector))
	if err != nil {
		return nil
	}
	out := []string{}
	for _, p := range pods {
		if p.Status.Phase == corev1.PodRunning {
			out = append(out, p.Status.PodIP)
		}
	}
	return out
}
