package main

import (
	"bytes"
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// cLibrary lists the parts of the C library that NVIDIA's driver needs. A binary that is built with cgo can load that
// driver.
var cLibrary = []string{"libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "librt.so.1"}

// requiredLibraries returns the files of this machine's C library if the binary is dynamically linked, and nothing if
// it is static.
func requiredLibraries(content []byte) ([]file, error) {
	executable, err := elf.NewFile(bytes.NewReader(content))
	if err != nil {
		return nil, fmt.Errorf("parse the binary: %w", err)
	}
	section := executable.Section(".interp")
	if section == nil {
		return nil, nil
	}
	path, err := section.Data()
	if err != nil {
		return nil, fmt.Errorf("read the name of the dynamic linker: %w", err)
	}
	linker := strings.TrimRight(string(path), "\x00")
	target, err := filepath.EvalSymlinks(linker)
	if err != nil {
		return nil, fmt.Errorf("the binary needs the C library of its platform: %w", err)
	}
	sources := map[string]string{linker: target} // The key is the path in the image.
	for _, name := range cLibrary {
		path := filepath.Join(filepath.Dir(target), name) // The dynamic linker looks for the libraries here.
		sources[path] = path
	}
	var files []file
	for path, source := range sources {
		content, err := os.ReadFile(source)
		if err != nil {
			return nil, err
		}
		files = append(files, file{strings.TrimPrefix(path, "/"), 0o755, content})
	}
	return files, nil
}
