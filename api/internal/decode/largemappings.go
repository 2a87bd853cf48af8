package decode

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// maxPairs is the size of a mapping that the YAML library decodes quickly. It looks for duplicates by comparing each key with every other.
const maxPairs = 100

// splitLargeMappings rewrites each large mapping as a merge of small ones, which has the same value. It returns an error if a large
// mapping has a duplicate key, because a merge would hide that.
func splitLargeMappings(n *yaml.Node) error {
	for _, child := range n.Content {
		if err := splitLargeMappings(child); err != nil {
			return err
		}
	}
	if n.Kind != yaml.MappingNode || len(n.Content) <= 2*maxPairs {
		return nil
	}
	var kept, moved, inherited []*yaml.Node
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], pair[1]
		if line, isDuplicate := lines[key.Value]; isDuplicate {
			return fmt.Errorf("line %d: mapping key %q already defined at line %d", key.Line, key.Value, line)
		}
		lines[key.Value] = key.Line
		switch tag := key.ShortTag(); {
		case tag == "!!merge" && value.Kind == yaml.SequenceNode:
			inherited = value.Content
		case tag == "!!merge":
			inherited = pair[1:]
		case tag != "!!str" && kept == nil: // The library chooses the type of the map by the keys that are not merged.
			kept = pair
		default:
			moved = append(moved, pair...)
		}
	}
	parts := &yaml.Node{Kind: yaml.SequenceNode}
	for pairs := range slices.Chunk(moved, 2*maxPairs) {
		parts.Content = append(parts.Content, &yaml.Node{Kind: yaml.MappingNode, Content: pairs})
	}
	parts.Content = append(parts.Content, inherited...) // In a merge, the earlier mapping wins.
	n.Content = slices.Concat(kept, []*yaml.Node{{Kind: yaml.ScalarNode, Tag: "!!merge", Value: "<<"}, parts})
	return nil
}
