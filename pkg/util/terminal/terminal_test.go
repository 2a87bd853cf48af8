package terminal

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestWriterEscapesAcrossWrites(t *testing.T) {
	const text, want = "\x1b[2J\u009b1m\r\u202eé€😀\tok\n", `\x1b[2J\u009b1m\r\u202e` + "é€😀\tok\n"
	for cut := range len(text) {
		var out strings.Builder
		w := &Writer{out: &out}
		fmt.Fprint(w, text[:cut])
		fmt.Fprint(w, text[cut:])
		if out.String() != want {
			t.Errorf("cut after %d bytes: got %q, want %q", cut, &out, want)
		}
	}
}

func TestEscapedJSONHasTheSameValue(t *testing.T) {
	const want = "\x00\x1b\x7f\u0085\u009b\u202e\\\u202e"
	encoded, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got string
	if err := json.Unmarshal([]byte(Escape(string(encoded))), &got); err != nil || got != want {
		t.Errorf("got %q and the error %v, want %q", got, err, want)
	}
}

func TestOutputReplacesProgress(t *testing.T) {
	var screen strings.Builder
	progress.out = &screen
	defer func() { progress.out = nil }()
	SetProgress("Working")
	progress.draw()
	progress.draw()
	fmt.Fprint(&Writer{out: &screen}, "result")
	progress.draw()
	if want := "\r\x1b[KWorking\r\x1b[Kresult"; screen.String() != want {
		t.Errorf("got %q, want %q", &screen, want)
	}
}
