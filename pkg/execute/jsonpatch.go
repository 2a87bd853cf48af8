package execute

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// jsonPatch is a JSON patch (RFC 6902). If one of its tests fails, nothing is changed.
type jsonPatch []jsonPatchOperation

type jsonPatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

func (p *jsonPatch) test(path string, value any) {
	*p = append(*p, jsonPatchOperation{"test", path, value})
}

// set adds or replaces a value.
func (p *jsonPatch) set(path string, value any) {
	*p = append(*p, jsonPatchOperation{"add", path, value})
}

// annotate changes annotations from their current to their wanted values. An empty wanted value removes the annotation. The
// patch fails if someone else has changed one of these annotations in the meantime.
func (p *jsonPatch) annotate(current, wanted map[string]string) {
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(wanted)), func(key string) bool {
		return current[key] == wanted[key]
	})
	if len(changed) == 0 {
		return
	}
	if len(current) == 0 {
		p.test("/metadata/annotations", nil)
		p.set("/metadata/annotations", map[string]string{})
	}
	for _, key := range changed {
		path := "/metadata/annotations/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key) // RFC 6901
		if old, ok := current[key]; ok {
			p.test(path, old)
		} else {
			p.test(path, nil)
		}
		if wanted[key] == "" {
			*p = append(*p, jsonPatchOperation{"remove", path, nil})
			continue
		}
		p.set(path, wanted[key])
	}
}

func (p *jsonPatch) encode() ([]byte, error) {
	data, err := json.Marshal(*p)
	if err != nil {
		return nil, fmt.Errorf("encode JSON patch: %w", err)
	}
	return data, nil
}
