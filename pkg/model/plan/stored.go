package plan

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// stored is the part of a status that is written on the owner. Nothing in it changes with time alone, so it is written only when
// something has happened.
type stored struct {
	Queue      string       `json:"queue"`
	Reason     Reason       `json:"reason"`
	Message    message.Text `json:"message"`
	NextAction message.Text `json:"nextAction,omitzero"`
	Advice     message.Text `json:"advice,omitzero"`
	Background message.Text `json:"background,omitzero"`
	ETA        string       `json:"eta,omitempty"` // It is in RFC 3339 format, to the second.
	ETAIsRetry bool         `json:"etaIsRetry,omitempty"`

	Health snapshot.Health `json:"health,omitempty"`

	// A new leader reads these two back.
	PreemptedFor message.Text `json:"preemptedFor,omitzero"`
	Warning      message.Text `json:"warning,omitzero"`

	ClauseLengths clauseLengths `json:"clauseLengths,omitzero"`
}

// clauseLengths lets `capmgr explain` print each clause of a text on a line of its own.
type clauseLengths struct {
	Message    []int `json:"message,omitempty"`
	NextAction []int `json:"nextAction,omitempty"`
	Advice     []int `json:"advice,omitempty"`
}

// Text returns the status as it is written on the owner.
func (s Status) Text() string {
	out := stored{
		Queue:         s.Queue,
		Reason:        s.Reason,
		Health:        s.Health,
		Message:       s.Message,
		NextAction:    s.NextAction,
		Advice:        s.Advice,
		Background:    s.Background,
		ETAIsRetry:    s.ETAIsRetry,
		PreemptedFor:  s.PreemptedFor,
		Warning:       s.Warning,
		ClauseLengths: clauseLengths{s.Message.ClauseLengths(), s.NextAction.ClauseLengths(), s.Advice.ClauseLengths()},
	}
	if !s.ETA.IsZero() {
		out.ETA = s.ETA.UTC().Format(time.RFC3339)
	}
	text, err := json.Marshal(out)
	if err != nil { // This cannot happen with strings and numbers.
		return fmt.Sprintf(`{"reason":%q}`, s.Reason)
	}
	return string(text)
}

// ParseStatus reads what Text wrote. The result does not name its gang.
func ParseStatus(text string) (Status, error) {
	var in stored
	if err := json.Unmarshal([]byte(text), &in); err != nil {
		return Status{}, fmt.Errorf("parse status: %w", err)
	}
	s := Status{
		Queue:        in.Queue,
		Reason:       in.Reason,
		Health:       in.Health,
		Message:      message.Restore(in.Message.String(), in.ClauseLengths.Message),
		NextAction:   message.Restore(in.NextAction.String(), in.ClauseLengths.NextAction),
		Advice:       message.Restore(in.Advice.String(), in.ClauseLengths.Advice),
		Background:   in.Background,
		PreemptedFor: in.PreemptedFor,
		Warning:      in.Warning,
		ETAIsRetry:   in.ETAIsRetry,
	}
	if in.ETA != "" {
		var err error
		if s.ETA, err = time.Parse(time.RFC3339, in.ETA); err != nil {
			return Status{}, fmt.Errorf("parse status: eta: %w", err)
		}
	}
	return s, nil
}

// Previous returns the status that was last written. It is zero if there is none, or if another client has damaged it.
func (s Status) Previous() Status {
	last, _ := ParseStatus(s.LastWritten)
	return last
}

// CutReason separates the reason from the rest of a Sentence. For autoscalers to see a pod, its condition must have the reason
// Unschedulable. Every release has therefore stored the actual reason of such a pod at the start of the message.
func CutReason(sentence string) (reason Reason, rest string, ok bool) {
	for _, reason := range append(Reasons(), PodWaiting) {
		if rest, ok := strings.CutPrefix(sentence, string(reason)+": "); ok {
			return reason, rest, true
		}
	}
	return "", sentence, false
}

// PodWaiting is the reason in the condition of a pod that has no status of its own, such as a pod of a running gang.
const PodWaiting = "Waiting"

// Annotations has a status and its details in the form in which they are written on the owner.
type Annotations struct {
	Status  string `json:"status"`
	Details string `json:"details,omitempty"`
}

// Parse returns the status with its details. The result does not name its gang.
func (a Annotations) Parse() (Status, error) {
	s, err := ParseStatus(a.Status)
	if err == nil {
		s.Details, err = ParseDetails(a.Details)
	}
	return s, err
}
