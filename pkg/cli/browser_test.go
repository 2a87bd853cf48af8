package cli

import (
	"os"
	"strings"
	"testing"
)

// TestWriteRedirect: other users find the key neither in the arguments of the browser nor in the file.
func TestWriteRedirect(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	const url = "http://127.0.0.1:1/ui/?key=secret"
	path, err := writeRedirect(url)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 ||
		strings.Contains(path, "secret") || !strings.Contains(string(text), url) {
		t.Errorf("%s: got %v, %v: %s", path, info, err, text)
	}
}
