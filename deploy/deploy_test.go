// Package deploy_test checks the manifests without an API server. The tests in test/e2e apply them to one.
package deploy_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/util/yaml"
	sigsyaml "sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/deploy"
)

// files returns the files in this directory and its subdirectories that end in suffix.
func files(t *testing.T, suffix string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.HasSuffix(path, suffix) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(found) == 0 {
		t.Fatalf("no file ends in %s", suffix)
	}
	return found
}

// documents returns the YAML documents of a file.
func documents(t *testing.T, path string) [][]byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	reader := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(data)))
	var docs [][]byte
	for {
		doc, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return docs
		}
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		docs = append(docs, doc)
	}
}

// decode decodes a document of a file. Unknown fields are errors.
func decode[T any](t *testing.T, path string, doc []byte) *T {
	t.Helper()
	object := new(T)
	if err := sigsyaml.UnmarshalStrict(doc, object); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return object
}

// decodeLoosely decodes the fields of a file that a test needs.
func decodeLoosely[T any](t *testing.T, path string) *T {
	t.Helper()
	object := new(T)
	if err := sigsyaml.Unmarshal(documents(t, path)[0], object); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return object
}

// object returns an object of the rendered chart by kind and name.
func object[T any](t *testing.T, kind, name string) *T {
	t.Helper()
	reader := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(deploy.Manifests)))
	for {
		doc, err := reader.Read()
		if err != nil {
			t.Fatalf("capmgr.yaml has no %s %s: %v", kind, name, err)
		}
		var head struct {
			Kind     string `json:"kind"`
			Metadata struct {
				Name string `json:"name"`
			} `json:"metadata"`
		}
		if err := sigsyaml.Unmarshal(doc, &head); err != nil {
			t.Fatal(err)
		}
		if head.Kind == kind && head.Metadata.Name == name {
			return decode[T](t, "capmgr.yaml", doc)
		}
	}
}

func TestEveryYAMLParses(t *testing.T) {
	for _, path := range files(t, ".yaml") {
		if strings.HasPrefix(path, "chart/templates/") {
			continue // These files are templates. Their output is checked in capmgr.yaml.
		}
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		decoder := yamlv3.NewDecoder(bytes.NewReader(data))
		for {
			// Decoding to a map, unlike to a node, detects duplicate keys.
			var object map[string]any
			err := decoder.Decode(&object)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Errorf("%s: %v", path, err)
				break
			}
		}
	}
}

func TestEveryJSONParses(t *testing.T) {
	for _, path := range files(t, ".json") {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(data, new(any)); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}
