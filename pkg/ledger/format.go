package ledger

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"
)

// The ledger is a fixed set of objects, so that its size has a limit and a role can name all of them. The head has the
// current day. Two rings have the days that have ended: one with all details, and one with a summary of each day.
const (
	// DetailDays is for how many days the ledger keeps hours and workloads, besides the current day.
	DetailDays = 40
	// Months is for how many months the ledger keeps the totals of each day, besides the current month.
	Months = 13
	// damagedCopies is the number of objects that take damaged data before it is overwritten.
	damagedCopies = 3

	headName = "ledger"
)

// Limits of one object. A ConfigMap holds 1 MiB.
const (
	maxObjectBytes = 900 << 10
	maxJSONBytes   = 16 << 20
	maxWorkloads   = 5000
	maxAccounts    = 1000
	// MaxQueues is the number of queues on one day for which the sums that budgets need are exact.
	MaxQueues = 3000
)

var (
	dayNames     = ring("ledger-day", DetailDays)
	monthNames   = ring("ledger-month", Months+1)
	damagedNames = ring("ledger-damaged", damagedCopies)
)

func ring(prefix string, size int) (names []string) {
	for k := range size {
		names = append(names, fmt.Sprintf("%s-%d", prefix, k))
	}
	return names
}

// ObjectNames returns the names of all objects that the ledger may have in a Store. The first one is the head.
func ObjectNames() []string {
	return slices.Concat([]string{headName}, dayNames, monthNames, damagedNames)
}

func dayName(start time.Time) string { return dayNames[start.Unix()/int64(Day/time.Second)%DetailDays] }

func monthName(t time.Time) string { return monthNames[(t.Year()*12+int(t.Month()))%len(monthNames)] }

// formatVersion changes only if an earlier release would misread the data. That release then treats it as damaged, and keeps it.
const formatVersion = 1

// document is the content of one object. It is stored as JSON in gzip, whose checksum reveals damage.
//
// A release treats a version that it does not know as damage. Since is when the ledger began. The types day, entry, record and Usage
// describe the nested fields. GPU time is in thousandths of a GPU-second, and cost in millionths of a dollar. The parts of a usage are
// used, idle, booting, scale_down, spare and lost, in this order. An entry that corrects lost work has a negative amount for used.
type document struct {
	Version int       `json:"version"`
	Since   time.Time `json:"since"`
	// AsOf is the time up to which the document has counted.
	AsOf time.Time `json:"asOf"`
	// Rate is what all nodes cost at that time. Only the head has it.
	Rate rate   `json:"rate,omitzero"`
	Days []*day `json:"days"`

	// TreeAtUpgrade has the ancestors for the entries that an earlier release has stored without any. Only the head has it. That release
	// drops the field, so a head without it tells of an upgrade.
	TreeAtUpgrade tree `json:"treeAtUpgrade,omitzero"`
	// Users has the users of each node. Only the head has them.
	Users map[string][]user `json:"users,omitempty"`
}

// encode returns the stored form of a document. It gives up details until the result fits: first workloads, then GPU models,
// then also the users of nodes and accounts, and queues last.
func (doc document) encode(compression int) []byte {
	const roundsWithAllAccounts, roundsWithAllQueues = 3, 13
	days := slices.Clone(doc.Days)
	doc.Version, doc.Days = formatVersion, make([]*day, len(days))
	for round := 0; ; round++ {
		accounts, queues := maxAccounts>>max(0, round-roundsWithAllAccounts), MaxQueues>>max(0, round-roundsWithAllQueues)
		if len(days) > 1 { // Budgets do not depend on the summary of a month.
			queues = accounts
		}
		if round > roundsWithAllAccounts {
			doc.Users = nil
		}
		if queues == 0 {
			doc.TreeAtUpgrade = nil
		}
		for k := range days {
			if round == roundsWithAllAccounts {
				days[k] = days[k].withoutModels()
			}
			doc.Days[k] = days[k].reduced(maxWorkloads>>round, accounts, queues)
		}
		if data := doc.compressed(compression); data != nil && len(data) <= maxObjectBytes {
			return data
		}
	}
}

// compressed returns nil if the JSON of the document is too large.
func (doc document) compressed(level int) []byte {
	text, err := json.Marshal(doc)
	if err != nil {
		panic(fmt.Errorf("encode the ledger: %w", err)) // Only a time after the year 9999 can cause this.
	}
	if len(text) > maxJSONBytes {
		return nil
	}
	var data bytes.Buffer
	compressor, _ := gzip.NewWriterLevel(&data, level) // The level is a constant of gzip.
	_, _ = compressor.Write(text)                      // A buffer accepts everything.
	_ = compressor.Close()
	return bytes.Clone(data.Bytes())
}

func decode(data []byte) (doc document, err error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return doc, fmt.Errorf("decompress: %w", err)
	}
	text, err := io.ReadAll(io.LimitReader(r, maxJSONBytes))
	if err != nil {
		return doc, fmt.Errorf("decompress: %w", err)
	}
	if err := json.Unmarshal(text, &doc); err != nil {
		return doc, fmt.Errorf("parse: %w", err)
	}
	return doc, doc.validate()
}

func (doc document) validate() error {
	if doc.Version != formatVersion {
		return fmt.Errorf("the format has version %d, and this release reads version %d", doc.Version, formatVersion)
	}
	if len(doc.Days) == 0 || len(doc.Days) > 31 || doc.Since.Unix() < 0 || doc.AsOf.Before(doc.Since) {
		return errors.New("it covers no valid period")
	}
	for _, d := range doc.Days {
		if d == nil || slices.Contains(d.Records, nil) || d.Start.Unix() < 0 || d.Start.After(doc.AsOf) || !d.Start.Equal(d.Start.Truncate(Day)) {
			return errors.New("it has an invalid day")
		}
	}
	if doc.AsOf.Sub(doc.Days[len(doc.Days)-1].Start) > Day {
		return errors.New("its last day is missing")
	}
	return nil
}

type digest = [sha256.Size]byte

// file is an object of one of the rings. It stays compressed in memory, and is decoded for each question that needs it.
type file struct {
	data   []byte
	digest digest
	days   []time.Time
}

func newFile(data []byte, days []*day) *file {
	f := &file{data: data, digest: sha256.Sum256(data)}
	for _, d := range days {
		f.days = append(f.days, d.Start)
	}
	return f
}
