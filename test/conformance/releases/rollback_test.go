package releases

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// beforeBudgets is the last release without monthly budgets and idle policies.
const beforeBudgets = "68d1ec3"

// fieldsBeforeBudgets returns the JSON names of the fields that a struct in package v1alpha1 had in that release.
func fieldsBeforeBudgets(t *testing.T, name string) (fields []string) {
	t.Helper()
	declaration := regexp.MustCompile(`(?s)\ntype ` + name + ` struct \{.*?\n\}`).FindString(read(t, beforeBudgets+"/api.txt"))
	for _, tag := range regexp.MustCompile(`json:"(\w+)`).FindAllStringSubmatch(declaration, -1) {
		fields = append(fields, tag[1])
	}
	if len(fields) == 0 {
		t.Fatalf("%s has no fields in %s", name, beforeBudgets)
	}
	return fields
}

// That release buys nothing for a queue whose annotation capmgr.io/scaling has a field that it does not know. So no
// newer field may be accepted there.
func TestScalingAnnotationSurvivesRollback(t *testing.T) {
	known := fieldsBeforeBudgets(t, "Scaling")
	for field := range reflect.TypeFor[v1alpha1.Scaling]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if slices.Contains(known, name) {
			continue
		}
		value := reflect.New(field.Type).Elem()
		if field.Type.Kind() == reflect.Pointer {
			value = reflect.New(field.Type.Elem())
		}
		text, err := json.Marshal(map[string]any{"maxGPUs": 8, name: value.Interface()})
		check(t, err)
		if _, err := v1alpha1.ParseScalingAnnotation(string(text)); err == nil {
			t.Errorf("%s is accepted in %s, but %s refuses it", name, v1alpha1.ScalingAnnotation, beforeBudgets)
		}
	}
}

// That release ignores the annotations of a Queue that it does not know, so the newer settings must use such keys.
func TestNewQueueAnnotationsAreIgnoredAfterRollback(t *testing.T) {
	api := read(t, beforeBudgets+"/api.txt")
	if !strings.Contains(api, `"`+v1alpha1.ScalingAnnotation+`"`) {
		t.Fatalf("the record of %s has no keys of annotations", beforeBudgets)
	}
	for _, key := range []string{v1alpha1.MaxMonthlyCostAnnotation, v1alpha1.IdlePolicyAnnotation} {
		if strings.Contains(api, `"`+key+`"`) {
			t.Errorf("%s has another meaning in %s", key, beforeBudgets)
		}
	}
}
