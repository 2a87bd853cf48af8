package execute

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// ResizeAnnotations returns the annotations that record a resize on the RayCluster.
func ResizeAnnotations(annotations map[string]string, now time.Time, s plan.ResizeWorkerGroup, removed []plan.RemovedWorker) (map[string]string, error) {
	list := s.NewWorkersToDelete(removed)
	field := scaledField{userValues: v1alpha1.DesiredReplicasAnnotation, group: s.Name, to: s.To, userValue: s.DesiredReplicas}
	field.isDeclared = isDeclared(annotations, s)
	return updateRecord(annotations, field, func(g *ray.GroupRecord) {
		g.Declared = field.isDeclared
		if s.From != s.To || len(s.CompletedDeletions) == 0 { // Otherwise only workersToDelete is written.
			g.Replicas = &s.To
		}
		for _, r := range removed {
			g.Deleted = append(g.Deleted, r.Name)
		}
		g.Deleted = slices.DeleteFunc(g.Deleted, func(name string) bool { return !slices.Contains(list, name) })
		if s.To > s.From || s.RemovesRunning(removed) {
			g.RecordScaling(s.From, s.To, now.UTC().Truncate(time.Second))
		}
	})
}

// isDeclared reports whether the user has set the desired replicas of a group in the annotation. Invalid annotations are
// left for updateRecord to report.
func isDeclared(annotations map[string]string, s plan.ResizeWorkerGroup) bool {
	record, _ := ray.ReadRecord(annotations)
	desired, _ := ray.ParseCounts(annotations[v1alpha1.DesiredReplicasAnnotation])
	_, hasEntry := desired[s.Name]
	return hasEntry && record[s.Name].IsDeclared(s.From)
}

// MaxReplicasAnnotations returns the annotations that record a change of maxReplicas on the RayCluster.
func MaxReplicasAnnotations(annotations map[string]string, now time.Time, s plan.SetMaxReplicas) (map[string]string, error) {
	field := scaledField{userValues: v1alpha1.DesiredMaxReplicasAnnotation, group: s.Name, to: s.To, userValue: s.UserMaxReplicas}
	return updateRecord(annotations, field, func(g *ray.GroupRecord) {
		g.MaxReplicas, g.ScaleGate = &s.To, s.ScaleGate
		g.RecordScaling(s.From, s.To, now.UTC().Truncate(time.Second))
	})
}

// scaledField is the field replicas or maxReplicas of a worker group, with the value that capmgr is about to write.
type scaledField struct {
	group         string
	to, userValue int
	// userValues is the annotation that keeps the user's value while the field has a different one.
	userValues string
	// isDeclared is true if that annotation comes from the user's manifest, so that it must stay as it is.
	isDeclared bool
}

// updateRecord updates the record of what capmgr has written to one worker group, and returns the annotations that store it.
func updateRecord(annotations map[string]string, field scaledField, change func(*ray.GroupRecord)) (map[string]string, error) {
	record, err := ray.ReadRecord(annotations)
	if err != nil {
		return nil, err
	}
	userValues, err := ray.ParseCounts(annotations[field.userValues])
	if err != nil {
		return nil, err
	}
	delete(userValues, field.group)
	if field.to != field.userValue {
		userValues[field.group] = field.userValue
	}
	g := record[field.group]
	change(&g)
	record[field.group] = g
	changed := map[string]string{v1alpha1.WorkersAnnotation: record.String()}
	if !field.isDeclared {
		changed[field.userValues] = ray.FormatCounts(userValues)
	}
	return changed, nil
}
