package simulate

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestForecast has one node, and jobs that need all of it.
func TestForecast(t *testing.T) {
	r := replayOf(t, "1", "job,submit_s,duration_s,gpus,expected_s\na,0,1,1,1800\nb,0,1,1,600\nc,0,1,1,0\nd,0,1,1,0\n")
	w, err := New(r.Config, r.Groups(), traceStart)
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range r.queues() {
		w.PutQueue(q)
	}
	for _, j := range r.Jobs {
		w.PutJob(j.object("default", "capmgr"))
		w.Now = w.Now.Add(time.Second) // the order in the queue
	}
	f := NewForecast(w)
	if err := f.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := map[string]*Start{}
	for _, s := range f.Starts {
		got[s.Status.Gang.Name] = s
	}
	began := traceStart.Add(4 * time.Second)
	for name, want := range map[string]snapshot.StartEstimate{
		"a": {At: began.Add(4 * time.Minute), After: "its nodes are usable"},
		"b": {At: began.Add(34 * time.Minute), After: "job/trace/a ends, by its expected runtime"},
		"c": {At: began.Add(44 * time.Minute), After: "job/trace/b ends, by its expected runtime"},
		"d": {UnknownEnd: "job/trace/c"},
	} {
		s := got[name]
		if s == nil || s.At.Sub(want.At).Abs() > time.Second ||
			s.After != want.After || s.UnknownEnd != want.UnknownEnd {
			t.Errorf("job %s: got %+v, want %+v", name, s, want)
		}
	}
}

// TestForecastNewNodes has a node group whose nodes have a label that only the configuration knows.
func TestForecastNewNodes(t *testing.T) {
	r := replayOf(t, "4", "job,submit_s,duration_s,gpus\na,0,1,1\n")
	r.Config.NodeGroups[0].Labels = map[string]string{"team": "ml"}
	w, err := New(r.Config, r.Groups(), traceStart)
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range r.queues() {
		w.PutQueue(q)
	}
	job := r.Jobs[0].object("default", "capmgr")
	job.Spec.Template.Spec.NodeSelector = map[string]string{"team": "ml"}
	w.PutJob(job)
	f := NewForecast(w)
	if err := f.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, s := range f.Starts {
		if s.At.IsZero() {
			t.Errorf("the job starts %+v, want a known time", s.StartEstimate)
		}
	}
	if bought := w.Groups[r.Config.NodeGroups[0].Name].Bought(); bought != 1 {
		t.Errorf("%d nodes were launched, want 1", bought)
	}
}
