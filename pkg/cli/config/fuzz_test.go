package config

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// FuzzDecode requires that Decode returns an error, or a valid configuration that can be written and read again.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		"", "null", "[]", "{}", header, group, all,
		group + "  hourlyPrice: $1\n",
		group + "- \n- 3\n- {name: [a]}\n",
		header + "queues: {a.b: {scaling: {maxNodes: {x.y: -1}}}}\n",
		header + "x: &a [*a]\n",
		header + "limits: {<<: {maxNodes: 1}, maxNodes: 2}\n",
		"a: 1\na: 2\n---\nb: 3\n",
		header + "cloudPollInterval: .inf\n",
		header + "limits: {maxNodes: 1e400, maxHourlyCost: !!binary AA==}\n",
		"? [a]\n: b\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		config, err := Decode(data)
		if err != nil {
			if err.Error() == "" {
				t.Fatal("error without a message")
			}
			return
		}
		if errs := v1alpha1.Validate(config); len(errs) > 0 {
			t.Fatalf("decoded an invalid configuration: %v", errs)
		}
		out, err := yaml.Marshal(config)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Decode(out); err != nil {
			t.Fatalf("decode the output: %v\n%s", err, out)
		}
	})
}
