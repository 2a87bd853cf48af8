package terminal

import (
	"io"
	"os"
	"slices"
	"sync"
	"unicode/utf8"

	"golang.org/x/term"
)

// Stdout and Stderr are the standard streams of the process. They also escape what goes to a pipe or a file, which is
// likely to be shown on a terminal later.
var (
	Stdout = &Writer{out: os.Stdout}
	Stderr = &Writer{out: os.Stderr}
)

// Writer escapes everything that is written to it, and removes the progress line first. It is safe for concurrent use.
type Writer struct {
	mu  sync.Mutex
	out io.Writer
	// incomplete is the beginning of a character whose other bytes come with the next write.
	incomplete []byte
}

func (w *Writer) Write(p []byte) (int, error) {
	HideProgress()
	w.mu.Lock()
	defer w.mu.Unlock()
	text := append(w.incomplete, p...) //nolint:gocritic // w.incomplete is replaced below.
	end := len(text)
	for start := max(0, end-utf8.UTFMax+1); start < end; start++ {
		if !utf8.FullRune(text[start:]) {
			end = start
		}
	}
	w.incomplete = slices.Clone(text[end:])
	if _, err := io.WriteString(w.out, Escape(string(text[:end]))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// File returns the terminal behind a writer, or nil if the writer goes to a file or a pipe. What is written to the
// result is not escaped.
func File(out io.Writer) *os.File {
	if w, is := out.(*Writer); is {
		out = w.out
	}
	if file, is := out.(*os.File); is && term.IsTerminal(int(file.Fd())) { //nolint:gosec // File descriptors are small.
		return file
	}
	return nil
}

// Width returns the columns of the terminal behind a writer, or 0 if there is none.
func Width(out io.Writer) (columns int) {
	if file := File(out); file != nil {
		columns, _, _ = term.GetSize(int(file.Fd())) //nolint:gosec // File descriptors are small.
	}
	return columns
}
