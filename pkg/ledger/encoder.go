package ledger

import (
	"encoding/json"
	"strconv"
	"time"
)

// encoder writes a document as JSON, which encoding/json reads back. The head of a large cluster has megabytes and is written
// every minute, and reflection would take as long as everything else that the ledger does. TestEncoderLosesNothing fails if a field
// is missing here.
type encoder struct{ text []byte }

func (e *encoder) document(doc *document) {
	e.open("", '{')
	e.number("version", int64(doc.Version))
	e.time("since", doc.Since)
	e.time("asOf", doc.AsOf)
	if doc.Rate != (rate{}) {
		e.amount("rate", Amount{doc.Rate.MilliGPU, doc.Rate.Hourly})
	}
	encodeList(e, "days", doc.Days, func(d **day) {
		e.time("start", (*d).Start)
		encodeList(e, "entries", (*d).Entries, e.entry)
		encodeList(e, "workloads", (*d).Records, func(r **record) { e.record(*r) })
	})
	e.close('}')
}

func (e *encoder) entry(v *entry) {
	e.time("start", v.Start)
	e.string("queue", v.Queue)
	e.string("namespace", v.Namespace)
	e.usage(&v.Usage)
	e.resourceTime("allocated", v.Allocated)
	e.resourceTime("capacity", v.Capacity)
}

func (e *encoder) record(r *record) {
	e.open("ref", '{')
	e.string("apiVersion", r.Ref.APIVersion)
	e.string("kind", r.Ref.Kind)
	e.string("namespace", r.Ref.Namespace)
	e.string("name", r.Ref.Name)
	e.string("uid", r.Ref.UID)
	e.close('}')
	e.string("queue", r.Queue)
	e.number("priority", int64(r.Priority))
	e.number("gpus", r.MilliGPUs)
	e.number("gpusPerPod", r.MilliGPUsPerPod)
	e.time("submitted", r.Submitted)
	e.time("started", r.Started)
	e.time("ended", r.Ended)
	if r.Finished {
		e.name("finished")
		e.text = append(e.text, "true"...)
	}
	e.number("wait", int64(r.Wait))
	e.number("runtime", int64(r.Runtime))
	e.number("restarts", int64(r.Restarts))
	e.usage(&r.Usage)
	encodeList(e, "booked", r.Booked, func(d *dated) {
		e.time("date", d.Date)
		e.usage(&d.Usage)
	})
	e.time("workingSince", r.WorkingSince)
}

func (e *encoder) usage(u *Usage) {
	if *u == (Usage{}) {
		return
	}
	e.open("usage", '{')
	e.open("parts", '[')
	for _, part := range u.Parts {
		e.amount("", part)
	}
	e.close(']')
	if u.Estimated != (Amount{}) {
		e.amount("estimated", u.Estimated)
	}
	if u.Reclaimable != (Amount{}) {
		e.amount("reclaimable", u.Reclaimable)
	}
	e.close('}')
}

func (e *encoder) amount(name string, a Amount) {
	e.open(name, '{')
	e.number("gpu", a.MilliGPUSeconds)
	e.number("cost", int64(a.Cost))
	e.close('}')
}

func (e *encoder) resourceTime(name string, r ResourceTime) {
	if r != (ResourceTime{}) {
		e.open(name, '{')
		e.number("gpu", r.MilliGPUSeconds)
		e.number("cpu", r.MilliCPUSeconds)
		e.number("memory", r.MiBSeconds)
		e.close('}')
	}
}

// encodeList writes a list of objects. Like the methods for numbers, times and strings, it leaves out a field that is empty.
func encodeList[T any](e *encoder, name string, list []T, fields func(*T)) {
	if len(list) == 0 {
		return
	}
	e.open(name, '[')
	for k := range list {
		e.open("", '{')
		fields(&list[k])
		e.close('}')
	}
	e.close(']')
}

func (e *encoder) number(name string, n int64) {
	if n != 0 {
		e.name(name)
		e.text = strconv.AppendInt(e.text, n, 10)
	}
}

func (e *encoder) time(name string, t time.Time) {
	if !t.IsZero() {
		e.open(name, '"')
		e.text = t.AppendFormat(e.text, time.RFC3339Nano)
		e.close('"')
	}
}

func (e *encoder) string(name, s string) {
	if s == "" {
		return
	}
	e.name(name)
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted, _ := json.Marshal(s) //nolint:errchkjson // A string cannot fail.
			e.text = append(e.text, quoted...)
			return
		}
	}
	e.text = append(append(append(e.text, '"'), s...), '"')
}

// name begins a field of an object, or an element of a list if the name is empty.
func (e *encoder) name(name string) {
	if last := len(e.text) - 1; last >= 0 && e.text[last] != '{' && e.text[last] != '[' {
		e.text = append(e.text, ',')
	}
	if name != "" {
		e.text = append(append(append(e.text, '"'), name...), '"', ':')
	}
}

func (e *encoder) open(name string, bracket byte) {
	e.name(name)
	e.text = append(e.text, bracket)
}

func (e *encoder) close(bracket byte) { e.text = append(e.text, bracket) }
