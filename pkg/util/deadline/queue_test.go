package deadline_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/util/deadline"
)

// The queue must behave like a map of deadlines that is scanned in full.
func TestQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q deadline.Queue[int]
		model := map[int]int64{}
		keys, seconds := rapid.IntRange(0, 9), rapid.Int64Range(0, 20)
		t.Repeat(map[string]func(*rapid.T){
			"Set": func(t *rapid.T) {
				key, at := keys.Draw(t, "key"), seconds.Draw(t, "at")
				q.Set(key, time.Unix(at, 0))
				model[key] = at
			},
			"SetIfEarlier": func(t *rapid.T) {
				key, at := keys.Draw(t, "key"), seconds.Draw(t, "at")
				q.SetIfEarlier(key, time.Unix(at, 0))
				if old, found := model[key]; !found || at < old {
					model[key] = at
				}
			},
			"Remove": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if _, want := model[key]; q.Has(key) != want {
					t.Fatalf("Has(%d) = %t, want %t", key, !want, want)
				}
				q.Remove(key)
				delete(model, key)
			},
			"PopDue": func(t *rapid.T) {
				now := seconds.Draw(t, "now")
				got, due := q.PopDue(time.Unix(now, 0)), maps.Clone(model)
				maps.DeleteFunc(due, func(_ int, at int64) bool { return at > now })
				maps.DeleteFunc(model, func(_ int, at int64) bool { return at <= now })
				if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(maps.Keys(due))) ||
					!slices.IsSortedFunc(got, func(a, b int) int { return int(due[a] - due[b]) }) {
					t.Fatalf("PopDue(%d) = %v, want the keys of %v, earliest first", now, got, due)
				}
			},
		})
	})
}
