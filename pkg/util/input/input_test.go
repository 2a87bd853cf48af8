package input

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadText(t *testing.T) {
	full := strings.Repeat("x", 1<<20)
	for in, want := range map[string]string{"": "", "\ufeffa": "a", "\xff\xfea\x00": "a", full: full} {
		if got, err := ReadText(strings.NewReader(in), 1); string(got) != want || err != nil {
			t.Errorf("%.10q: got %.10q and the error %v", in, got, err)
		}
	}
	for name, in := range map[string]io.Reader{"one more byte": strings.NewReader(full + "x"), "endless": rand.Reader} {
		if _, err := ReadText(in, 1); !errors.As(err, new(*TooLargeError)) {
			t.Errorf("%s: got the error %v", name, err)
		}
	}
}

func TestLargeFileIsNotRead(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "large"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(2 << 20); err != nil {
		t.Fatal(err)
	}
	if n, err := io.Copy(io.Discard, Limit(file, 1)); n > 0 || !errors.As(err, new(*TooLargeError)) {
		t.Errorf("read %d bytes, and got the error %v", n, err)
	}
}
