package models

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/spelling"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Lookup returns the known spelling of a name in any letter case. The error for an unknown name has the nearest known one.
func Lookup(name string) (string, error) {
	if k := slices.IndexFunc(known, func(model string) bool { return strings.EqualFold(model, name) }); k >= 0 {
		return known[k], nil
	}
	remedy := cmp.Or(spelling.Suggestion(name, known), "; use one of "+strings.Join(known, ", "))
	return "", fmt.Errorf("%q is not a known GPU model%s", name, remedy)
}

// ParseQuotas parses the value of v1alpha1.GPUModelsAnnotation, and sorts the entries by model. One misspelled name must not turn off the
// limits for the others, so it returns the valid entries together with the first error.
func ParseQuotas(text string) (quotas []snapshot.ModelQuota, err error) {
	entries, err := v1alpha1.ParseGPUModelsAnnotation(text)
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		model, mistake := Lookup(name)
		if slices.ContainsFunc(quotas, func(q snapshot.ModelQuota) bool { return q.Model == model }) {
			mistake = fmt.Errorf("%s is named twice; keep one of its entries", model)
		}
		if mistake != nil {
			err = cmp.Or(err, mistake)
			continue
		}
		q := snapshot.ModelQuota{Model: model, Limit: snapshot.Unlimited}
		if gpus := entries[name].Quota; gpus != nil {
			q.Quota = new(thousandths(*gpus))
		}
		if gpus := entries[name].Limit; gpus != nil {
			q.Limit = thousandths(*gpus)
		}
		quotas = append(quotas, q)
	}
	slices.SortFunc(quotas, func(a, b snapshot.ModelQuota) int { return cmp.Compare(a.Model, b.Model) })
	return quotas, err
}

// FormatQuotas is the inverse of ParseQuotas.
func FormatQuotas(quotas []snapshot.ModelQuota) string {
	var entries []string
	for _, q := range quotas {
		var fields []string
		switch {
		case q.Quota == nil:
		case *q.Quota == snapshot.Unlimited:
			fields = append(fields, "quota: -1")
		default:
			fields = append(fields, "quota: "+snapshot.FormatMilli(*q.Quota))
		}
		if q.Limit != snapshot.Unlimited {
			fields = append(fields, "limit: "+snapshot.FormatMilli(q.Limit))
		}
		entries = append(entries, q.Model+": {"+strings.Join(fields, ", ")+"}")
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

func thousandths(gpus float64) int64 {
	if gpus < 0 {
		return snapshot.Unlimited
	}
	return int64(math.Round(gpus * 1000))
}
