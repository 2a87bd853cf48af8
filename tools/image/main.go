// Command image packs a program into a container image, without a container engine or a base image:
//
//	image -version VERSION -revision COMMIT -created SECONDS -oci FILE -docker FILE BINARY...
//
// Pass one binary for each platform. The command prints the digest of the image, which depends only on the binaries and
// the arguments.
//
// ko is not used because it needs a base image from a registry or a Docker daemon, and moves the program to /ko-app,
// which would break the commands that name its path. This program uses ko's library, go-containerregistry.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	var r release
	flag.StringVar(&r.version, "version", "", "version of the program")
	flag.StringVar(&r.revision, "revision", "", "commit that the binaries were built from")
	seconds := flag.Int64("created", 0, "time of the commit, in seconds since 1970")
	oci := flag.String("oci", "capmgr-image.tar", "OCI archive to write")
	docker := flag.String("docker", "capmgr-docker.tar", "archive for docker load to write")
	flag.Parse()
	r.created = time.Unix(*seconds, 0).UTC()

	digest, err := run(r, flag.Args(), *oci, *docker)
	if err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
	fmt.Println(digest)
}

func run(r release, paths []string, oci, docker string) (digest v1.Hash, err error) {
	var binaries []*binary
	for _, path := range paths {
		b, err := readBinary(path)
		if err != nil {
			return digest, fmt.Errorf("read %s: %w", path, err)
		}
		binaries = append(binaries, b)
	}
	if len(binaries) == 0 {
		return digest, errors.New("no binary is given")
	}
	index, err := newIndex(r, binaries)
	if err != nil {
		return digest, fmt.Errorf("create the image: %w", err)
	}
	if err := writeOCI(oci, index, r.created); err != nil {
		return digest, fmt.Errorf("write %s: %w", oci, err)
	}
	if err := writeDocker(docker, binaries[0].name(), index); err != nil {
		return digest, fmt.Errorf("write %s: %w", docker, err)
	}
	return index.Digest()
}
