package generate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v3"
	corev1 "k8s.io/api/core/v1"
)

// ending follows the last event. It is longer than every timeout of capmgr, so each wait that has an end is over.
const ending = "pass 200h\npass 200h\n"

// Scenario returns the cluster as a file for test/scenarios. Its events expect nothing. All faults have stopped before
// the last two lines, which only let time pass.
func (c *Cluster) Scenario() *txtar.Archive {
	s := c.build()
	files := []txtar.File{{Name: "config.yaml", Data: s.configFile()}, {Name: "cluster.yaml", Data: s.clusterFile()}}
	for _, g := range s.gangs {
		files = append(files, txtar.File{Name: g.name, Data: format(g.manifest())})
	}
	return &txtar.Archive{Comment: c.comment(), Files: append(files, txtar.File{Name: "events", Data: s.eventsFile()})}
}

func (c *Cluster) comment() []byte {
	origin := "generated"
	if c.shrunk {
		origin = "shrunk from the one that was generated"
	}
	var names []string
	for _, f := range c.Features() {
		names = append(names, string(f))
	}
	return fmt.Appendf(nil, "This cluster was %s from seed %d.\nFeatures: %s.\n\n",
		origin, c.seed, cmp.Or(strings.Join(names, ", "), "none"))
}

func (s *scene) configFile() []byte {
	config := object{"apiVersion": "config.capmgr.io/v1alpha1", "kind": "CapacityManagerConfiguration"}
	maps.Copy(config, s.config)
	var groups []object
	for _, g := range s.groups {
		groups = append(groups, g.config)
	}
	if len(groups) > 0 {
		config["nodeGroups"] = groups
	}
	return format(config)
}

func (s *scene) clusterFile() []byte {
	short := object{}
	for key, list := range map[string][]object{"nodes": s.nodes, "queues": s.queues, "budgets": s.budgets} {
		if len(list) > 0 {
			short[key] = list
		}
	}
	for _, g := range s.groups {
		child(short, "cloud")[g.name] = g.cloud
	}
	documents := [][]byte{format(short)}
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		documents = append(documents, format(s.objects[key]))
	}
	return bytes.Join(documents, []byte("---\n"))
}

func (s *scene) eventsFile() []byte {
	var b bytes.Buffer
	for _, g := range s.groups {
		if g.initialNodes == 0 {
			continue
		}
		fmt.Fprintf(&b, "launch %[1]s %[2]d\nready %[1]s %[2]d", g.name, g.initialNodes)
		if g.spansZones() { // The event launch chooses no zone.
			fmt.Fprintf(&b, " label=%[2]s=%[1]s label=%[3]s=%[1]s", g.zone, corev1.LabelTopologyZone, ebsZoneLabel)
		}
		fmt.Fprintln(&b)
	}
	for _, line := range s.setup {
		fmt.Fprintln(&b, line)
	}
	b.Write(formatEvents(s.events))
	b.WriteString(ending)
	return b.Bytes()
}

// formatEvents lets the time between events pass.
func formatEvents(events []event) []byte {
	var b bytes.Buffer
	var now time.Duration
	byTime := func(a, b event) int { return cmp.Compare(a.at, b.at) }
	for _, e := range slices.SortedStableFunc(slices.Values(events), byTime) {
		if e.at > now {
			fmt.Fprintln(&b, "pass", formatDuration(e.at-now))
			now = e.at
		}
		fmt.Fprintln(&b, e.line)
	}
	return b.Bytes()
}

// formatDuration writes 1h instead of 1h0m0s.
func formatDuration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

// format returns a YAML document that looks like those in other scenarios, where short values stay on one line. The
// detour through JSON applies the field tags of Kubernetes' types.
func format(o object) []byte {
	data, err := json.Marshal(o)
	check(err)
	var document yaml.Node
	check(yaml.Unmarshal(data, &document))
	root := document.Content[0]
	layOut(root)
	root.Style = 0

	var b bytes.Buffer
	encoder := yaml.NewEncoder(&b)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	check(encoder.Encode(root))
	check(encoder.Close())
	return b.Bytes()
}

// layOut chooses the style of a node and of all nodes below it. It returns about how wide the node is on one line.
func layOut(n *yaml.Node) int {
	const maxWidth = 150
	width := len(n.Value) + len(", ")
	for _, part := range n.Content {
		width += layOut(part)
	}
	if n.Kind == yaml.MappingNode {
		moveToFront(n, "name", "kind", "apiVersion")
	}
	n.Style = 0
	if n.Kind != yaml.ScalarNode && width <= maxWidth {
		n.Style = yaml.FlowStyle
	}
	return width
}

// moveToFront moves each of some keys to the front of a mapping in turn, because JSON sorts keys by the alphabet.
func moveToFront(mapping *yaml.Node, keys ...string) {
	for _, key := range keys {
		for k := 0; k < len(mapping.Content); k += 2 { // Keys and values alternate.
			if c := mapping.Content; c[k].Value == key {
				mapping.Content = slices.Concat(c[k:k+2], c[:k], c[k+2:])
			}
		}
	}
}

// check panics on an error that only a mistake in this package can cause.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
