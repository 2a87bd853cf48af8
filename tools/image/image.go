package main

import (
	"bytes"
	"compress/gzip"
	"debug/buildinfo"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path"
	"runtime/debug"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// release identifies the source code from which the image was built.
type release struct {
	version, revision string
	created           time.Time
}

// binary is a program for one platform.
type binary struct {
	content   []byte
	info      *debug.BuildInfo
	libraries []file // libraries are the shared libraries that the program needs.
}

func readBinary(path string) (*binary, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	info, err := buildinfo.Read(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	libraries, err := requiredLibraries(content)
	return &binary{content, info, libraries}, err
}

// name returns the name of the program.
func (b *binary) name() string { return path.Base(b.info.Path) }

func (b *binary) platform() *v1.Platform {
	var p v1.Platform
	for _, setting := range b.info.Settings {
		switch setting.Key {
		case "GOOS":
			p.OS = setting.Value
		case "GOARCH":
			p.Architecture = setting.Value
		}
	}
	return &p
}

// newIndex returns a multi-platform image with one entry for each binary.
func newIndex(r release, binaries []*binary) (v1.ImageIndex, error) {
	index := v1.ImageIndex(empty.Index)
	for _, b := range binaries {
		image, err := newImage(r, b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.platform(), err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add:        untyped{image},
			Descriptor: v1.Descriptor{Platform: b.platform()},
		})
	}
	return index, nil
}

// untyped hides the artifact type of an image from the index. The type is optional, and skopeo drops it when it copies
// the image, which would change the digest.
type untyped struct{ v1.Image }

// ArtifactType returns an empty type.
func (untyped) ArtifactType() (string, error) { return "", nil }

func newImage(r release, b *binary) (v1.Image, error) {
	sbom, err := newSBOM(r, b.info)
	if err != nil {
		return nil, err
	}
	archive, err := pack(append([]file{
		{b.name(), 0o755, b.content},
		{"etc/passwd", 0o644, []byte("nonroot:x:65532:65532::/:/sbin/nologin\n")},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, certificates()},
		{"usr/share/sbom/" + b.name() + ".cdx.json", 0o644, sbom}, // scanners look for *.cdx.json
	}, b.libraries...), r.created)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(
		func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil },
		tarball.WithMediaType(types.OCILayer),
		tarball.WithCompressionLevel(gzip.DefaultCompression), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	created := v1.Time{Time: r.created}
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS:           b.platform().OS,
		Architecture: b.platform().Architecture,
		Created:      created,
		RootFS:       v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:       "65532:65532",
			Entrypoint: []string{"/" + b.name()},
			Labels: map[string]string{
				"org.opencontainers.image.title":    b.name(),
				"org.opencontainers.image.source":   "https://" + b.info.Main.Path,
				"org.opencontainers.image.revision": r.revision,
				"org.opencontainers.image.version":  r.version,
				"org.opencontainers.image.created":  r.created.Format(time.RFC3339),
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
	if err != nil {
		return nil, err
	}
	image = mutate.ConfigMediaType(mutate.MediaType(image, types.OCIManifestSchema1), types.OCIConfigJSON)
	return mutate.Append(image, mutate.Addendum{
		Layer:   layer,
		History: v1.History{Created: created, CreatedBy: "make image"},
	})
}

// certificates returns the root certificates that Mozilla trusts, which are needed to connect to AWS. Mozilla trusts
// some roots only for older certificates. A PEM file cannot express that restriction, so these roots are left out.
func certificates() []byte {
	var text bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return text.Bytes()
}
