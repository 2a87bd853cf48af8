package configured

import (
	"fmt"
	"slices"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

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
		if fields := limits.FieldsOf(got); !slices.Equal(fields, []string{kind.Field()}) {
			t.Errorf("%s sets %v: %s", text, fields, got.Invalid)
		}
		if !lint.Keys[v1alpha1.ScalingAnnotation].Values.Pattern.MatchString(text) {
			t.Errorf("pkg/workload/lint/keys.go does not accept %s", text)
		}
	}
}
