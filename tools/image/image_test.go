package main

import (
	"archive/tar"
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

var testRelease = release{version: "v1.2.3", revision: "0123abc", created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}

func testIndex(t *testing.T) v1.ImageIndex {
	t.Helper()
	var binaries []*binary
	for _, arch := range []string{"amd64", "arm64"} {
		binaries = append(binaries, &binary{content: []byte("capmgr for " + arch), info: &debug.BuildInfo{
			GoVersion: "go1.26.0",
			Path:      "github.com/capmgr/capmgr/cmd/capmgr",
			Main:      debug.Module{Path: "github.com/capmgr/capmgr", Version: "(devel)"},
			Deps: []*debug.Module{
				{Path: "github.com/Azure/old", Version: "v2.0.0+incompatible"},
				{
					Path: "example.com/fork", Version: "v1.0.0",
					Replace: &debug.Module{Path: "example.com/ours", Version: "v1.0.1"},
				},
			},
			Settings: []debug.BuildSetting{{Key: "GOARCH", Value: arch}, {Key: "GOOS", Value: "linux"}},
		}})
	}
	index, err := newIndex(testRelease, binaries)
	if err != nil {
		t.Fatal(err)
	}
	return index
}

func TestImage(t *testing.T) {
	index := testIndex(t)
	manifest, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	var platforms []string
	for _, descriptor := range manifest.Manifests {
		platforms = append(platforms, descriptor.Platform.String())
		if descriptor.ArtifactType != "" {
			t.Errorf("artifact type %q", descriptor.ArtifactType)
		}
		image, err := index.Image(descriptor.Digest)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(descriptor.Platform.Architecture, func(t *testing.T) { checkImage(t, image, *descriptor.Platform) })
	}
	if want := []string{"linux/amd64", "linux/arm64"}; !slices.Equal(platforms, want) {
		t.Errorf("platforms %q, want %q", platforms, want)
	}
}

func checkImage(t *testing.T, image v1.Image, platform v1.Platform) {
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if !config.Platform().Equals(platform) {
		t.Errorf("configuration for %s, want %s", config.Platform(), platform)
	}
	if config.RootFS.Type != "layers" {
		t.Errorf("type of the file system is %q", config.RootFS.Type)
	}
	if config.Config.User != "65532:65532" {
		t.Errorf("user %q", config.Config.User)
	}
	if !slices.Equal(config.Config.Entrypoint, []string{"/capmgr"}) {
		t.Errorf("entrypoint %q", config.Config.Entrypoint)
	}
	labels := map[string]string{
		"org.opencontainers.image.title":    "capmgr",
		"org.opencontainers.image.source":   "https://github.com/capmgr/capmgr",
		"org.opencontainers.image.revision": "0123abc",
		"org.opencontainers.image.version":  "v1.2.3",
		"org.opencontainers.image.created":  "2026-01-02T03:04:05Z",
		"org.opencontainers.image.licenses": "Apache-2.0",
	}
	if !maps.Equal(config.Config.Labels, labels) {
		t.Errorf("labels %q, want %q", config.Config.Labels, labels)
	}

	files := readFiles(t, image)
	if got, want := string(files["capmgr"]), "capmgr for "+platform.Architecture; got != want {
		t.Errorf("/capmgr is %q, want %q", got, want)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(files["etc/ssl/certs/ca-certificates.crt"]) {
		t.Error("no root certificates")
	}
	checkSBOM(t, files["usr/share/sbom/capmgr.cdx.json"])
}

func checkSBOM(t *testing.T, text []byte) {
	var got sbom
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	if want := "pkg:golang/github.com/capmgr/capmgr@v1.2.3"; got.Metadata.Component.URL != want {
		t.Errorf("SBOM of %q, want %q", got.Metadata.Component.URL, want)
	}
	var urls []string
	for _, c := range got.Components {
		urls = append(urls, c.URL)
	}
	want := []string{
		"pkg:golang/stdlib@1.26.0",
		"pkg:golang/github.com/azure/old@v2.0.0%2Bincompatible",
		"pkg:golang/example.com/ours@v1.0.1",
	}
	if !slices.Equal(urls, want) {
		t.Errorf("components %q, want %q", urls, want)
	}
}

// readFiles returns the files by path, and checks that all users can read them.
func readFiles(t *testing.T, image v1.Image) map[string][]byte {
	t.Helper()
	archive := mutate.Extract(image)
	defer archive.Close()
	files := map[string][]byte{}
	for r := tar.NewReader(archive); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		if header.Mode&0o444 != 0o444 {
			t.Errorf("mode of %s is %o", header.Name, header.Mode)
		}
		if files[header.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}

func TestArchivesAreReproducible(t *testing.T) {
	first, second := writeArchives(t), writeArchives(t)
	for _, name := range []string{"oci.tar", "docker.tar"} {
		a, err := os.ReadFile(filepath.Join(first, name))
		if err != nil {
			t.Fatal(err)
		}
		b, err := os.ReadFile(filepath.Join(second, name))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(a, b) {
			t.Errorf("%s differs", name)
		}
	}
}

func TestDockerArchiveHasTag(t *testing.T) {
	tag, err := name.NewTag("capmgr:dev")
	if err != nil {
		t.Fatal(err)
	}
	image, err := tarball.ImageFromPath(filepath.Join(writeArchives(t), "docker.tar"), &tag)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(image); err != nil {
		t.Error(err)
	}
}

func writeArchives(t *testing.T) (dir string) {
	t.Helper()
	dir, index := t.TempDir(), testIndex(t)
	if err := writeOCI(filepath.Join(dir, "oci.tar"), index, testRelease.created); err != nil {
		t.Fatal(err)
	}
	if err := writeDocker(filepath.Join(dir, "docker.tar"), "capmgr", index); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestLibraries packs the test binary itself, which is linked with the C library when the race detector is on.
func TestLibraries(t *testing.T) {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	b, err := readBinary(path)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range b.libraries {
		names = append(names, filepath.Base(f.name))
		if len(f.content) == 0 {
			t.Errorf("%s is empty", f.name)
		}
	}
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "ld-linux") }) ||
		!slices.Contains(names, "libc.so.6") {
		t.Errorf("got %q, want the dynamic linker and the C library", names)
	}
}
