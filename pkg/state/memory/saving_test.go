package memory

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var takeover = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func mustEncode(t *testing.T, m Memory) string {
	t.Helper()
	text, err := m.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func mustParse(t *testing.T, text string) Memory {
	t.Helper()
	m, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// leftOutElsewhere has the reasons for the fields of other packages.
var leftOutElsewhere = map[string]string{"snapshot.Admission.Gang": "it is the key of the record"}

// unexplainedFields returns the fields below a type that are neither saved nor left out for a reason.
func unexplainedFields(t reflect.Type) (names []string) {
	if slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Map, reflect.Slice, reflect.Array}, t.Kind()) {
		return unexplainedFields(t.Elem())
	}
	if t.Kind() != reflect.Struct || !strings.Contains(t.PkgPath(), "/capmgr/pkg/") {
		return nil
	}
	for f := range t.Fields() {
		name := t.String() + "." + f.Name
		hasReason := (!f.IsExported() && f.Tag.Get("unsaved") != "") || leftOutElsewhere[name] != ""
		if f.IsExported() && f.Tag.Get("json") != "-" {
			names = append(names, unexplainedFields(f.Type)...)
		} else if !hasReason {
			names = append(names, name)
		}
	}
	return names
}

func TestEveryFieldIsSavedOrSaysWhyNot(t *testing.T) {
	for _, name := range unexplainedFields(reflect.TypeFor[Memory]()) {
		t.Errorf(`a restart forgets %s: export it with a JSON name, or leave it unexported with the tag unsaved:"the reason"`, name)
	}
	type forgetful struct {
		Saved   int
		Skipped int `json:"-"`
		private int
	}
	if got := unexplainedFields(reflect.TypeOf([]forgetful{{private: 1}})); len(got) != 2 {
		t.Errorf("the check finds %v, want Skipped and private", got)
	}
}

// fill gives every saved field below a value some content. It leaves the types of Kubernetes empty.
func fill(v reflect.Value) {
	switch t := v.Type(); {
	case t == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(takeover))
	case t.Kind() == reflect.String:
		v.SetString("x")
	case t.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt() || v.CanUint() || v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(t))
	case t.Kind() == reflect.Pointer:
		v.Set(filled(t.Elem()).Addr())
	case t.Kind() == reflect.Slice:
		v.Set(reflect.Append(v, filled(t.Elem())))
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(filled(t.Key()), filled(t.Elem()))
	case t.Kind() == reflect.Struct && strings.Contains(t.PkgPath(), "/capmgr/pkg/"):
		for k, field := range savedFields(v) {
			if t.Field(k).Tag.Get("json") != "-" {
				fill(field)
			}
		}
	}
}

func filled(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	fill(v)
	return v
}

func TestEverySavedFieldSurvives(t *testing.T) {
	want := filled(reflect.TypeFor[Memory]()).Interface().(Memory)
	config := &v1alpha1.Config{DefaultQueue: "x", NodeGroups: []v1alpha1.NodeGroup{{Name: "x"}}}
	got := Open(mustParse(t, mustEncode(t, want)), config).Copy(takeover)
	if diff := cmp.Diff(want, got, cmp.Exporter(func(reflect.Type) bool { return true })); diff != "" {
		t.Errorf("(-saved +restored):\n%s", diff)
	}
}

func TestCopyIsIndependent(t *testing.T) {
	m := Open(Memory{Gangs: map[snapshot.GangID]*Gang{"g": {Restarts: 1}}}, &v1alpha1.Config{})
	saved := m.Copy(takeover)
	want := mustEncode(t, saved)
	for _, live := range []*Memory{m, Open(saved, &v1alpha1.Config{})} {
		live.UpdateGang("g", func(r *Gang) { r.Restarts++ })
		live.IdleNodes["n"] = takeover
	}
	if got := mustEncode(t, saved); got != want {
		t.Errorf("the copy has changed from %s to %s", want, got)
	}
}

// Earlier releases wrote this text and must be able to read it after a rollback.
func TestSavedGangFormat(t *testing.T) {
	const text = `{"preemptions":{"g":{"at":"2026-01-01T11:59:00Z","attempts":2}},` +
		`"gangs":{"g":{"waitingSince":"2026-01-01T11:00:00Z","belowMinimumSince":"2026-01-01T11:30:00Z",` +
		`"finishing":true,"restarts":3,"reserved":true,"admission":{"queue":"a","priority":50,"changed":1},` +
		`"partlyBound":true,"readmitted":true}}}`
	if diff := cmp.Diff(text, mustEncode(t, Open(mustParse(t, text), &v1alpha1.Config{}).Checkpoint())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Earlier releases wrote only these fields of a node group. They ignore the later ones, so a rollback must find theirs unchanged.
func TestSavedLaunchesFormat(t *testing.T) {
	const former = `"version":"2","changedAt":"2026-01-01T10:00:00Z","lastUsable":"2026-01-01T11:00:00Z"`
	m := mustParse(t, `{"launches":{"g5":{`+former+`}}}`)
	l := m.Launches["g5"]
	if got, want := l.UsableIn(""), takeover.Add(-time.Hour); !got.Equal(want) {
		t.Errorf("the last usable node is from %s, want %s", got, want)
	}
	l.Zones, l.Refusals = map[string]ZoneLaunches{"a": {LastFailed: takeover}}, []snapshot.Refusal{{Gang: "g", Count: 1}}
	m.Launches["g5"] = l
	if text := mustEncode(t, m); !strings.HasPrefix(text, `{"launches":{"g5":{`+former+`,`) {
		t.Errorf("the former fields have changed: %s", text)
	}
}

func TestIncompleteEntriesAreDropped(t *testing.T) {
	m := mustParse(t, `{"gangs":{"g":null},"relocations":[null],"observations":{"deletedRequests":{"r":null},"recentStarts":[{}]}}`)
	if len(m.Gangs)+len(m.Relocations)+len(m.DeletedRequests)+len(m.RecentStarts) > 0 {
		t.Errorf("got %s", mustEncode(t, m))
	}
}
