package doctor

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/capmgr/capmgr/deploy"
)

// manifests returns the objects that capmgr is installed with, as JSON by kind.
var manifests = sync.OnceValues(func() (map[string][]json.RawMessage, error) {
	byKind := map[string][]json.RawMessage{}
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(deploy.Manifests), 4096); ; {
		var object json.RawMessage
		if err := decoder.Decode(&object); errors.Is(err, io.EOF) {
			return byKind, nil
		} else if err != nil {
			return nil, fmt.Errorf("read the manifests of capmgr: %w", err)
		}
		var meta metav1.TypeMeta
		if err := json.Unmarshal(object, &meta); err != nil {
			return nil, fmt.Errorf("read the manifests of capmgr: %w", err)
		}
		byKind[meta.Kind] = append(byKind[meta.Kind], object)
	}
})

// shipped returns the objects of a kind that capmgr is installed with.
func shipped[T any](kind string) ([]T, error) {
	byKind, err := manifests()
	if err != nil {
		return nil, err
	}
	objects := make([]T, len(byKind[kind]))
	for k, text := range byKind[kind] {
		if err := json.Unmarshal(text, &objects[k]); err != nil {
			return nil, fmt.Errorf("read a %s of capmgr: %w", kind, err)
		}
	}
	return objects, nil
}
