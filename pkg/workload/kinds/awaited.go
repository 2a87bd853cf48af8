package kinds

import (
	"slices"
	"strings"
)

// WithWholeAwaitedParts returns the layout for the time in which some parts have not been created. Operators create such a part only when
// all pods of the parts that it awaits are ready, whatever their minimum is. With fewer pods, the gang would hold its capacity forever.
func (l *Layout) WithWholeAwaitedParts(isToCome func(*Part) bool) *Layout {
	whole := l
	for k := range l.Parts {
		if part := &l.Parts[k]; part.Min == part.Pods || !isAwaited(part, l.Parts[k+1:], isToCome) {
			continue
		}
		if whole == l {
			whole = new(*l)
			whole.Parts = slices.Clone(l.Parts)
		}
		part := &whole.Parts[k]
		part.Min, part.minPerReplica = part.Pods, part.podsPerReplica
	}
	return whole
}

// isAwaited reports whether one of the later parts is created only when a part is ready.
func isAwaited(part *Part, later []Part, isToCome func(*Part) bool) bool {
	for k := range later {
		other := &later[k]
		awaitsAll := other.Stage == AfterReady && len(other.DependsOn) == 0
		awaits := awaitsAll || slices.Contains(other.DependsOn, part.Name)
		if awaits && other.Pods > 0 && isToCome(other) {
			return true
		}
	}
	return false
}

// readyDependencies returns the parts that have to be ready before a role starts. It leaves out an entry for which a condition of
// startsLater holds, as in a JobSet whose launcher waits for a download to finish and for the workers to be ready.
func readyDependencies(role role) (parts []string) {
	names := role.all(role.DependsOn)
	for k, name := range names {
		hasToFinish := func(condition string) bool {
			path, want, _ := strings.Cut(condition, "=")
			values := role.all(path)
			if len(values) != len(names) { // The condition is not about single entries.
				return role.holds(condition)
			}
			return values[k].text() == want
		}
		if !slices.ContainsFunc(role.StartsLater, hasToFinish) {
			parts = append(parts, strings.ToLower(name.text()))
		}
	}
	return parts
}
