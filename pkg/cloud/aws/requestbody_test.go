package aws

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"testing"

	awssdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
)

// slowSender is an HTTP client for one request. The goroutine that sends the request pauses after the last byte until
// the caller begins to read the response, as it may on a busy machine.
type slowSender struct {
	resume chan struct{}
	// settled is closed when the sender has either succeeded, or failed and closed the connection.
	settled chan struct{}
	settle  func()
}

func newSlowSender() *slowSender {
	s := &slowSender{resume: make(chan struct{}), settled: make(chan struct{})}
	s.settle = sync.OnceFunc(func() { close(s.settled) })
	return s
}

func (s *slowSender) Do(r *http.Request) (*http.Response, error) {
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return slowConn{conn, s}, err
		},
	}
	trace := &httptrace.ClientTrace{WroteRequest: func(info httptrace.WroteRequestInfo) {
		if info.Err == nil {
			s.settle()
		}
	}}
	response, err := transport.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	if err != nil {
		return nil, err
	}
	response.Body = lateBody{response.Body, sync.OnceFunc(func() {
		close(s.resume)
		<-s.settled
	})}
	return response, nil
}

type slowConn struct {
	net.Conn
	sender *slowSender
}

func (c slowConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if bytes.Contains(p, []byte("Action=")) {
		<-c.sender.resume
	}
	return n, err
}

func (c slowConn) Close() error {
	defer c.sender.settle()
	return c.Conn.Close()
}

type lateBody struct {
	io.ReadCloser
	beforeRead func()
}

func (b lateBody) Read(p []byte) (int, error) {
	b.beforeRead()
	return b.ReadCloser.Read(p)
}

func TestResponseArrivesBeforeSenderHasFinished(t *testing.T) {
	padding := strings.Repeat(" ", 64<<10) // The response must not fit into the read buffer of net/http.
	w := newWire(t, map[string][]http.HandlerFunc{"DescribeAutoScalingGroups": {body(http.StatusOK,
		"<DescribeAutoScalingGroupsResponse>"+padding+
			"<DescribeAutoScalingGroupsResult/></DescribeAutoScalingGroupsResponse>")}})
	api := connect(awssdk.Config{
		Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("key", "secret", ""),
		Retryer:    func() awssdk.Retryer { return awssdk.NopRetryer{} },
		HTTPClient: newSlowSender(),
	}, w.URL)
	if _, err := api.groups.DescribeAutoScalingGroups(t.Context(), nil); err != nil {
		t.Error(err)
	}
}
