package moto

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

// startServer starts moto until the test ends, and returns its URL.
func startServer(t *testing.T) string {
	t.Helper()
	program := os.Getenv("CAPMGR_MOTO")
	if program == "" {
		t.Skip("requires the server of moto: run make test-moto")
	}
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	server := exec.CommandContext(t.Context(), program,
		"--host", "127.0.0.1", "--port", address[strings.LastIndex(address, ":")+1:])
	server.Stdout, server.Stderr = &log, &log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Wait() // it was killed
		if t.Failed() {
			t.Logf("moto:\n%s", log.String())
		}
	})
	awaitServer(t, address)
	return "http://" + address
}

func awaitServer(t *testing.T, address string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // on a busy machine
	defer cancel()
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close()
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("moto does not listen: %v", err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// withBatchTermination returns the URL of a proxy in front of moto. moto does not know the batch form of a termination,
// so the proxy translates a batch of one instance to the older form, and translates the response back.
func withBatchTermination(t *testing.T, server string) string {
	t.Helper()
	target, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			body, _ := io.ReadAll(r.In.Body)
			if bytes.Contains(body, []byte("Action=Terminate")) {
				body = bytes.ReplaceAll(body, []byte("InstanceIds.member.1="), []byte("InstanceId="))
			}
			setBody(r.Out, body)
		},
		ModifyResponse: func(r *http.Response) error {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				return err
			}
			body = bytes.ReplaceAll(body, []byte("<Activity>"), []byte("<Activities><member>"))
			body = bytes.ReplaceAll(body, []byte("</Activity>"), []byte("</member></Activities>"))
			r.Body = io.NopCloser(bytes.NewReader(body))
			r.Header.Set("Content-Length", strconv.Itoa(len(body)))
			return nil
		},
	}
	s := httptest.NewServer(proxy)
	t.Cleanup(s.Close)
	return s.URL
}

func setBody(r *http.Request, body []byte) {
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
}
