package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/match"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// writeOCI writes the images for all platforms to a tar archive, as an OCI image layout.
func writeOCI(path string, index v1.ImageIndex, created time.Time) error {
	dir, err := os.MkdirTemp("", "capmgr-image-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	// The layout has its own index. If the image's index is the only entry in it, tools copy all platforms and preserve
	// the digest.
	if _, err := layout.Write(dir, mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: index})); err != nil {
		return err
	}
	root := os.DirFS(dir)
	var files []file
	err = fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(root, path)
		files = append(files, file{path, 0o644, content})
		return err
	})
	if err != nil {
		return err
	}
	archive, err := pack(files, created)
	if err != nil {
		return err
	}
	return os.WriteFile(path, archive, 0o644) //nolint:gosec // the image is public
}

// writeDocker writes the Linux image for this machine's architecture, in the format of docker save.
func writeDocker(file, program string, index v1.ImageIndex) error {
	tag, err := name.NewTag(program + ":dev") // deploy/kind expects this tag.
	if err != nil {
		return err
	}
	local := v1.Platform{OS: "linux", Architecture: runtime.GOARCH}
	images, err := partial.FindImages(index, match.Platforms(local))
	if err != nil {
		return err
	}
	if len(images) != 1 {
		return fmt.Errorf("need one binary for %s, got %d", local, len(images))
	}
	return tarball.WriteToFile(file, tag, images[0])
}

// file is an entry of a tar archive.
type file struct {
	name    string
	mode    int64
	content []byte
}

// pack returns a tar archive. All files have the same modification time and belong to root, so that the archive is the
// same on every machine. It includes entries for directories, because Docker might otherwise create them with
// permissions for root only.
func pack(files []file, modified time.Time) ([]byte, error) {
	directories := map[string]bool{}
	for _, f := range files {
		for dir := path.Dir(f.name); dir != "."; dir = path.Dir(dir) {
			directories[dir+"/"] = true
		}
	}
	for dir := range directories {
		files = append(files, file{dir, 0o755, nil})
	}
	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.name, b.name) })
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.content)), ModTime: modified}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}
