// Package manifest reads the YAML and JSON files that users pass to the commands and to the web page.
package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/util/input"
)

// maxFileSize limits the size of one manifest file. For comparison, the API server accepts objects of up to 3 MiB.
const maxFileSize input.MiB = 16

// ReadObjects reads files and directories as kubectl does. The path "-" stands for standard input.
func ReadObjects(stdin io.Reader, paths []string, recursive bool) (all []*unstructured.Unstructured, err error) {
	for _, path := range paths {
		files, err := Files(path, recursive)
		if err != nil {
			return nil, fmt.Errorf("read manifests in %s: %w", path, err)
		}
		for _, file := range files {
			objects, err := readObjectsOf(stdin, file)
			if err != nil {
				return nil, fmt.Errorf("read manifests in %s: %w", file, err)
			}
			all = append(all, objects...)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("there are no objects in %s", strings.Join(paths, ", "))
	}
	return all, nil
}

// Files returns the manifest files in a directory. Any other path is returned unchanged.
func Files(path string, recursive bool) (files []string, err error) {
	if info, _ := os.Stat(path); info == nil || !info.IsDir() {
		return []string{path}, nil
	}
	err = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && !recursive:
			return fs.SkipDir
		case !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name))):
			files = append(files, filepath.Join(path, name))
		}
		return nil
	})
	if err == nil && len(files) == 0 {
		err = errors.New("the directory has no .yaml, .yml or .json files")
	}
	return files, err
}

func readObjectsOf(stdin io.Reader, path string) ([]*unstructured.Unstructured, error) {
	if path == "-" {
		return DecodeObjects(stdin)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, errors.Unwrap(err) // The caller adds the path to the message.
	}
	defer file.Close()
	return DecodeObjects(file)
}

// DecodeObjects decodes YAML or JSON documents in UTF-8 or UTF-16. Lists are replaced by their items.
func DecodeObjects(in io.Reader) (objects []*unstructured.Unstructured, err error) {
	text, err := input.ReadText(in, maxFileSize)
	if err != nil {
		return nil, err
	}
	documents := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(separateJSON(text))))
	for number := 1; ; number++ {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return objects, nil
		}
		if err == nil {
			objects, err = appendDocument(objects, document)
		}
		if err != nil {
			return nil, fmt.Errorf("document %d: %w", number, err)
		}
	}
}

// separateJSON turns consecutive JSON values, as jq prints them, into YAML documents. Other text stays as it is.
func separateJSON(text []byte) (separated []byte) {
	values := json.NewDecoder(bytes.NewReader(text))
	for {
		var value json.RawMessage
		switch err := values.Decode(&value); {
		case errors.Is(err, io.EOF):
			return separated
		case err != nil:
			return text
		}
		separated = append(append(separated, value...), "\n---\n"...)
	}
}

func appendDocument(objects []*unstructured.Unstructured, document []byte) ([]*unstructured.Unstructured, error) {
	text := document
	if !json.Valid(document) {
		var err error
		text, err = yaml.YAMLToJSONStrict(document)
		if err != nil {
			return nil, err
		}
	}
	if string(text) == "null" { // The document has only comments.
		return objects, nil
	}
	object, kind, err := unstructured.UnstructuredJSONScheme.Decode(text, nil, nil)
	if err != nil || kind.Version == "" { // Do not return err, which quotes the document and may reveal a secret.
		return nil, errors.New("must be an object of Kubernetes, with apiVersion and kind")
	}
	switch object := object.(type) {
	case *unstructured.Unstructured:
		return append(objects, object), cmp.Or(checkKind(object), checkQueueName(object))
	case *unstructured.UnstructuredList:
		for k := range object.Items {
			if err := checkQueueName(&object.Items[k]); err != nil {
				return nil, fmt.Errorf("item %d: %w", k+1, err)
			}
			objects = append(objects, &object.Items[k])
		}
	}
	return objects, nil
}

// checkQueueName returns an error for a Queue without a name. The empty name stands for the parent of all top-level queues.
func checkQueueName(u *unstructured.Unstructured) error {
	if u.GetName() == "" && u.GroupVersionKind().GroupKind().String() == "Queue.scheduling.run.ai" {
		return errors.New("the Queue has no name: set metadata.name to a string")
	}
	return nil
}

// NameOf returns the name that messages use for an object from a file, such as job/train.
func NameOf(u *unstructured.Unstructured) string {
	return strings.TrimSuffix(strings.ToLower(u.GetKind())+"/"+cmp.Or(u.GetName(), u.GetGenerateName()), "/")
}
