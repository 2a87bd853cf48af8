package configured

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// fieldsOf returns the names of the limits that are set for the node group g5.
func fieldsOf(l *snapshot.PurchaseLimits) (fields []string) {
	for kind := range limits.NumKinds {
		if _, isSet := kind.OfQueue(l, "g5"); isSet {
			fields = append(fields, kind.Field())
		}
	}
	if len(l.NodeGroups) > 0 {
		fields = append(fields, "nodeGroups")
	}
	return fields
}

func TestSectionReplacesOnlySomeDefaults(t *testing.T) {
	const (
		file = `{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration,
			nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 9}], queues: {%s: {scaling: %s}},
			defaults: {scaling: {maxGPUs: 4, maxNodes: {g5: 4}, maxHourlyCost: 5, maxNewNodesPerHour: 6, maxMonthlyCost: 1000, nodeGroups: [g5]}}}`
		size = "maxGPUs maxNodes maxHourlyCost maxNewNodesPerHour"
		all  = size + " maxMonthlyCost nodeGroups"
	)
	for section, want := range map[string]string{
		"{minGPUs: 1}":                       all,
		"{minGPUs: 0}":                       all,
		"{spotPolicy: Cheapest}":             all,
		"{preemptionDelay: 0s}":              all,
		"{nodeGroups: [], maxNodes: {}}":     all,
		"{maxGPUs: null}":                    all,
		`{spotPolicy: ""}`:                   all,
		"{nodeGroups: [g5]}":                 size + " maxMonthlyCost",
		"{maxMonthlyCost: 9}":                size + " nodeGroups",
		"{maxGPUs: 9}":                       "maxMonthlyCost nodeGroups",
		"{maxNodes: {g5: 9}}":                "maxMonthlyCost nodeGroups",
		"{maxHourlyCost: 9}":                 "maxMonthlyCost nodeGroups",
		"{maxNewNodesPerHour: 9}":            "maxMonthlyCost nodeGroups",
		"{maxGPUs: 9, maxMonthlyCost: 9000}": "nodeGroups",
		"{}":                                 "",
	} {
		for _, queue := range []string{"team", "department"} {
			config, _, err := v1alpha1.ParseConfig(fmt.Appendf(nil, strings.ReplaceAll(file, "\t", " "), queue, section))
			if err != nil {
				t.Fatal(err)
			}
			s, got := &snapshot.Snapshot{}, ""
			AddLimits(s, config)
			for l := range limits.SettingsOf(s, []string{"team", "department"}) {
				if l.Source == limits.InDefaults {
					got = strings.Join(fieldsOf(&l.PurchaseLimits), " ")
				}
			}
			if got != want {
				t.Errorf("with %s for the %s, the defaults %q apply, want %q", section, queue, got, want)
			}
		}
	}
}

// The compiler would not notice if the parser or the admission policy lacked a limit of the table.
func TestAnnotationTakesEveryLimit(t *testing.T) {
	for kind := range limits.NumKinds {
		if kind == limits.MaxNodesOfCluster || kind == limits.MaxMonthlyCost {
			continue
		}
		text := fmt.Sprintf("{%s: 3}", kind.Field())
		if kind.IsPerGroup() {
			text = fmt.Sprintf("{%s: {g5: 3}}", kind.Field())
		}
		got := AnnotatedLimits(map[string]string{v1alpha1.ScalingAnnotation: text}, nil)
		if fields := fieldsOf(got); !slices.Equal(fields, []string{kind.Field()}) {
			t.Errorf("%s sets %v: %s", text, fields, got.Invalid)
		}
		if !lint.Keys[v1alpha1.ScalingAnnotation].Values.Pattern.MatchString(text) {
			t.Errorf("pkg/workload/lint/keys.go does not accept %s", text)
		}
	}
}
