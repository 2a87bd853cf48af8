package ray

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// Record holds what capmgr wrote into each worker group of a RayCluster. It is stored in an annotation of the RayCluster.
type Record map[string]GroupRecord

// GroupRecord is what capmgr wrote into a worker group.
type GroupRecord struct {
	Replicas      *int      `json:"replicas,omitempty"`    // It is nil if capmgr never wrote the field.
	MaxReplicas   *int      `json:"maxReplicas,omitempty"` // It is nil if capmgr never wrote the field.
	ScaleGate     bool      `json:"scaleGate,omitempty"`   // The group has capmgr's scale gate.
	Deleted       []string  `json:"named,omitempty"`       // capmgr added these pods to workersToDelete.
	LastScaleUp   time.Time `json:"grown,omitzero"`
	LastScaleDown time.Time `json:"shrunk,omitzero"`

	// Declared is true if the user, not capmgr, has put the group into the annotation for the desired replicas.
	Declared bool `json:"declared,omitempty"`
}

// IsDeclared reports whether the group's entry in the annotation for the desired replicas stands in for a field that the
// user's manifest omits. The API server turns an omitted field into 0, so only the record can tell that case from a user who
// scales a group to 0 after capmgr has shrunk it.
func (g GroupRecord) IsDeclared(replicas int) bool {
	if g.Replicas == nil {
		return replicas == 0
	}
	return g.Declared && (replicas == 0 || replicas == *g.Replicas)
}

// RecordScaling records the time of a scale-up or scale-down.
func (g *GroupRecord) RecordScaling(from, to int, now time.Time) {
	switch {
	case to > from:
		g.LastScaleUp = now
	case to < from:
		g.LastScaleDown = now
	}
}

// ReadRecord parses the record in a RayCluster's annotations. Without a valid record, changes by other clients cannot
// be detected.
func ReadRecord(annotations map[string]string) (Record, error) {
	r := Record{}
	if text := annotations[v1alpha1.WorkersAnnotation]; text != "" {
		if err := json.Unmarshal([]byte(text), &r); err != nil {
			return nil, fmt.Errorf("parse annotation %s; remove it to reset the record: %w",
				v1alpha1.WorkersAnnotation, err)
		}
	}
	return r, nil
}

// String returns the value of the annotation.
func (r Record) String() string {
	text, err := json.Marshal(r)
	if err != nil { // This cannot happen for these types.
		return "{}"
	}
	return string(text)
}

// FieldConflict records that another client writes the same fields as capmgr.
type FieldConflict struct {
	Manager string    `json:"by"`             // This is the other client's field manager.
	Field   string    `json:"field"`          // This is the last field that it wrote.
	Writes  int       `json:"writes"`         // This counts its writes since the last pause.
	Pauses  int       `json:"trips"`          // This counts consecutive pauses.
	Last    time.Time `json:"last"`           // This is when its last write was detected.
	Until   time.Time `json:"until,omitzero"` // This is when the pause ends, or zero if there has been no pause.
}

// ReadFieldConflict parses the record in a RayCluster's annotations. It returns the zero value if the record is missing or invalid.
func ReadFieldConflict(annotations map[string]string) FieldConflict {
	var c FieldConflict
	text := v1alpha1.Annotation(annotations, v1alpha1.FieldConflictAnnotation)
	if text != "" && json.Unmarshal([]byte(text), &c) != nil {
		return FieldConflict{}
	}
	return c
}

// String returns the value of the annotation.
func (c FieldConflict) String() string {
	text, err := json.Marshal(c)
	if err != nil { // This cannot happen for these types.
		return "{}"
	}
	return string(text)
}

// conflictWindow is the time after which a write by another client is forgotten.
const conflictWindow = time.Hour

// conflictPause is how long capmgr stops writing a field that another client keeps changing.
var conflictPause = backoff.Doubling{First: 5 * time.Minute, Max: time.Hour}

// RecordWrite returns the record after one more write by another client. The first write may be a user's one-off change, so capmgr
// overwrites it. The second write pauses capmgr's own writes.
func (c FieldConflict) RecordWrite(by, field string, now time.Time) FieldConflict {
	if c.Ended(now) {
		c = FieldConflict{}
	}
	c.Manager, c.Field, c.Last = by, field, now
	c.Writes++
	if c.Writes > 1 {
		c.Pauses++
		c.Writes = 0 // After the pause, capmgr may overwrite one change again.
		c.Until = now.Add(conflictPause.After(c.Pauses))
	}
	return c
}

// Ended reports whether the conflict has ended.
func (c FieldConflict) Ended(now time.Time) bool {
	return !c.Paused(now) && now.Sub(c.Last) > conflictWindow+conflictPause.After(c.Pauses)
}

// Paused reports whether capmgr's writes are paused.
func (c FieldConflict) Paused(now time.Time) bool { return now.Before(c.Until) }
