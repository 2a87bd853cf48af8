package models_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestParseQuotas(t *testing.T) {
	h100 := snapshot.ModelQuota{Model: "H100", Quota: new(int64(8000)), Limit: 16_000}
	l4 := snapshot.ModelQuota{Model: "L4", Limit: 500}
	for text, c := range map[string]struct {
		want    []snapshot.ModelQuota
		mistake string
	}{
		"{H100: {quota: 8, limit: 16}}":                   {want: []snapshot.ModelQuota{h100}},
		"L4: {limit: 0.5}\nh100: {quota: 8, limit: 16}\n": {want: []snapshot.ModelQuota{h100, l4}},
		"{T4: {limit: -1}}":                               {want: []snapshot.ModelQuota{{Model: "T4", Limit: snapshot.Unlimited}}},
		"{}":                                              {},
		"{H1000: {quota: 8}, L4: {limit: 0.5}}":           {[]snapshot.ModelQuota{l4}, "did you mean H100?"},
		"{Hopper: {quota: 8}}":                            {nil, "use one of A100, "},
		"{L4: {limit: 0.5}, l4: {limit: 2}}":              {[]snapshot.ModelQuota{l4}, "L4 is named twice"},
		"{H100: {qouta: 8}}":                              {nil, "qouta"},
		"{H100: 8}":                                       {nil, "H100"},
		"{H100: {quota: -2}}":                             {nil, "H100.quota"},
		"H100":                                            {nil, "must be like {H100: {quota: 8, limit: 16}}"},
	} {
		got, err := models.ParseQuotas(text)
		if (err == nil) != (c.mistake == "") || (err != nil && !strings.Contains(err.Error(), c.mistake)) {
			t.Errorf("%s: got the error %v, want %q", text, err, c.mistake)
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", text, got, c.want)
		}
	}
}
