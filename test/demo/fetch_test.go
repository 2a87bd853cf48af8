package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha512"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
)

// programs returns a control plane that prints its version.
func programs(dir, version string) fstest.MapFS {
	files := fstest.MapFS{}
	for name, script := range map[string]string{
		"kube-apiserver": "echo Kubernetes ", "kube-controller-manager": "echo Kubernetes ", "kube-scheduler": "echo Kubernetes ",
		"kubectl": `[ "$1" = version ] && echo Client Version: `,
	} {
		files[dir+name] = &fstest.MapFile{Data: []byte("#!/bin/sh\n" + script + version + "\n"), Mode: 0o755}
	}
	return files
}

// TestFetch checks which control plane tools/fetch.sh takes.
func TestFetch(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("without curl, the script downloads nothing")
	}
	var release bytes.Buffer
	compressed := gzip.NewWriter(&release)
	archive := tar.NewWriter(compressed)
	script, err := os.ReadFile("../../tools/fetch.sh")
	err = errors.Join(err, archive.AddFS(programs("kubernetes/server/bin/", "v1.37.3")), archive.Close(),
		compressed.Close())
	if err != nil {
		t.Fatal(err)
	}
	file := fmt.Sprintf("v1.37.3/kubernetes-server-%s-%s.tar.gz", runtime.GOOS, runtime.GOARCH)
	for name, c := range map[string]struct {
		installed  string
		mirror     fstest.MapFS
		want, says string
		lacks      string
	}{
		"installed":         {"v1.34.1", nil, "Kubernetes v1.34.1\n", "kube-scheduler: using", ""},
		"downloaded":        {"v1.33.0", fstest.MapFS{file: {Data: release.Bytes()}}, "Kubernetes v1.37.3\n", "kube-scheduler: using", ""},
		"wrong checksum":    {"v1.33.0", fstest.MapFS{file: {Data: release.Bytes()[1:]}}, "", "its checksum is not", ""},
		"not available":     {"v1.33.0", nil, "", "cannot be downloaded", ""},
		"incomplete":        {"v1.34.1", fstest.MapFS{file: {Data: release.Bytes()}}, "Kubernetes v1.37.3\n", "kube-scheduler: using", "kube-scheduler"},
		"only for the demo": {"v1.34.1", nil, "Kubernetes v1.34.1\n", "using", "kube-scheduler"},
	} {
		t.Run(name, func(t *testing.T) {
			mirror := httptest.NewServer(http.FileServerFS(c.mirror))
			defer mirror.Close()
			dir, files := t.TempDir(), programs("", c.installed)
			delete(files, c.lacks)
			files["fetch.sh"] = &fstest.MapFile{Data: script}
			// This fails as it would without a network.
			files["micromamba"] = &fstest.MapFile{Data: []byte("#!/bin/sh\nexit 1\n"), Mode: 0o755}
			files["kubernetes.sha512"] = &fstest.MapFile{
				Data: fmt.Appendf(nil, "%x  %s\n", sha512.Sum512(release.Bytes()), file),
			}
			if err := os.CopyFS(dir, files); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(dir, "fetch.sh"))
			cmd.Env = append(os.Environ(), "CAPMGR_OUTPUT="+dir, "KUBERNETES_MIRROR="+mirror.URL, "no_proxy=127.0.0.1",
				"KUBEBUILDER_ASSETS="+dir, "PATH="+dir+":"+os.Getenv("PATH"))
			out, err := cmd.CombinedOutput()
			got, _ := exec.CommandContext(t.Context(), filepath.Join(dir, "bin", "kube-apiserver")).Output()
			if err != nil || string(got) != c.want || !strings.Contains(string(out), c.says) {
				t.Errorf("got %q, want %q and the message %q: %v\n%s", got, c.want, c.says, err, out)
			}
		})
	}
}
