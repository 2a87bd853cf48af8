package message

import (
	"slices"
	"testing"
)

type seesNothing struct{}

func (seesNothing) Sees(Object) bool { return false }

func TestNotesFollowTheirTextUntilItIsRendered(t *testing.T) {
	build := func(first, second Text) Text { return Sentences(first, Format("%s are free", second).Capitalized()) }
	first, second := Plain("it needs 2 GPUs"), Format("only 3 CPUs of %s", Node("gpu-1"))
	with, without := build(first.WithNote(2), second.WithNote(3)), build(first, second)
	if !slices.Equal(with.Notes(), []any{2, 3}) || !slices.Equal(with.Spans(nil), without.Spans(nil)) {
		t.Errorf("%q has the notes %v", with, with.Notes())
	}
	if got := with.For(seesNothing{}); !got.Equal(without.For(seesNothing{})) || got.Notes() != nil {
		t.Errorf("a reader gets %q with the notes %v", got, got.Notes())
	}
}
