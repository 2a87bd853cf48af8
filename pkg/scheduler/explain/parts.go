package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// This file decides where a sentence goes. A status shows one cause, what happens next, one action, and the warnings that work may be
// lost. Every other sentence is background, however true it is, and so is one that a more important sentence has displaced.

// cause is what is in the way, with the facts that a reader needs only to check it.
type cause struct{ text, background message.Text }

// remark adds a statement to the background.
func remark(s *plan.Status, format string, args ...any) {
	addBackground(s, message.Format(format, args...))
}

func addBackground(s *plan.Status, text message.Text) {
	if !text.IsZero() {
		s.Background = message.Sentences(s.Background, text.Capitalized())
	}
}

// addTimed adds a sentence with a time to what happens next. It is background if the status already has a time.
func addTimed(s *plan.Status, sentence message.Text) {
	if s.ETA.IsZero() {
		addNext(s, sentence)
	} else {
		addBackground(s, sentence)
	}
}

// caution adds a statement that stays in sight, because work may be lost or somebody has to act.
func caution(s *plan.Status, format string, args ...any) {
	s.Message = followedBy(s.Message, message.Format(format, args...))
}

// warn is like caution, but the owner also gets an event. The event has all warnings, and the reason of the last one.
func warn(s *plan.Status, reason string, warning message.Text) {
	s.Message, s.Warning, s.WarningReason = followedBy(s.Message, warning), followedBy(s.Warning, warning), reason
}

// advise makes an action the one that would help.
func advise(s *plan.Status, action message.Text) {
	addBackground(s, s.Advice)
	s.Advice = action
}

// shortfall is one reason why a running gang has fewer pods than it could use.
type shortfall struct {
	cause

	nextAction, advice message.Text
}

// addShortfalls shows the first of some shortfalls. The others are background.
func addShortfalls(s *plan.Status, all []shortfall) {
	for k, f := range all {
		if k > 0 {
			addBackground(s, f.text)
			continue
		}
		s.Message = followedBy(s.Message, f.text)
		addBackground(s, f.background)
		s.NextAction = f.nextAction
		if !f.advice.IsZero() {
			advise(s, f.advice)
		}
	}
}
