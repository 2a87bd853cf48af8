package v1alpha1

import (
	"fmt"
	"strings"
	"testing"
)

func largeConfig(start, line string, count int) []byte {
	text := fmt.Appendf(nil, "apiVersion: %s\nkind: %s\n%s\n", ConfigurationAPIVersion, ConfigurationKind, start)
	for k := range count {
		text = fmt.Appendf(text, "  "+line+"\n", k)
	}
	return text
}

func TestLargeMappingKeepsItsMeaning(t *testing.T) {
	const start = "queues:\n  <<: {q700: {reclaimWaitFactor: 1}, inherited: {}}\n  empty:"
	c, _, err := ParseConfig(largeConfig(start, "q%d: {reclaimWaitFactor: %[1]d}", 1000))
	if err != nil {
		t.Fatal(err)
	}
	if factor := *c.Queues["q700"].ReclaimWaitFactor; len(c.Queues) != 1002 || factor != 700 {
		t.Errorf("got %d queues and the factor %d, want 1002 and 700", len(c.Queues), factor)
	}
}

func TestErrorsInLargeFilesAreShort(t *testing.T) {
	const group = "- {name: g%d, provider: aws, aws: {autoScalingGroup: g%[1]d}, maxNodes: 1}"
	for want, text := range map[string][]byte{
		`line 705: mapping key "q700" already defined at line 4`: largeConfig("queues:\n  q700: {}", "q%d: {}", 1000),
		`mapping key "q" already defined`:                        largeConfig("queues:", "q: {} # %d", 200),
		"add quotes to the keys":                                 largeConfig("queues:", "%d: {}", 1000),
		"g19, and 980 more":                                      largeConfig("defaults: {scaling: {nodeGroups: [x]}}\nnodeGroups:", group, 1000),
		"nodeGroups: must have at most 10000 entries":            largeConfig("nodeGroups:", group, 10_001),
	} {
		_, _, err := ParseConfig(text)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || len(got) > 300 {
			t.Errorf("got the error %.400q, want a short one with %q", got, want)
		}
	}
}

// BenchmarkLargeFiles shows whether the time for each line stays the same when a file grows.
func BenchmarkLargeFiles(b *testing.B) {
	for _, c := range []struct{ name, start, line string }{
		{"queues", "queues:", "q%d: {scaling: {maxGPUs: 8}}"},
		{"mistakes", "queues:", "q%d: {scaling: {maxGPUs: many}}"},
		{"list", "schedulerNames:", "- s%d"},
	} {
		for _, lines := range []int{3000, 30_000} {
			b.Run(fmt.Sprint(c.name, "/", lines), func(b *testing.B) {
				text := largeConfig(c.start, c.line, lines)
				for b.Loop() {
					_, _, _ = ParseConfig(text)
				}
				b.ReportMetric(float64(b.Elapsed())/float64(b.N*lines), "ns/line")
			})
		}
	}
}
