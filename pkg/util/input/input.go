// Package input reads files and streams whose size is not under our control. Every reader has a limit, so that a wrong
// file such as /dev/zero or a compression bomb ends with an error instead of using up the memory.
package input

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MiB is a size limit in mebibytes.
type MiB int64

// TooLargeError is the error for an input that exceeds its limit.
type TooLargeError struct{ Limit MiB }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("it is larger than the limit of %d MiB", e.Limit)
}

// Limit returns a reader that fails with a TooLargeError beyond the limit. io.LimitReader would end silently there, and a
// truncated input may look valid. A regular file that is too large fails before any of it is read.
func Limit(r io.Reader, limit MiB) io.Reader {
	limited := &limitedReader{r: r, limit: limit, left: int64(limit) << 20}
	if file, is := r.(*os.File); is {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > limited.left {
			limited.left = -1
		}
	}
	return limited
}

type limitedReader struct {
	r     io.Reader
	limit MiB
	left  int64 // This is negative once the limit is exceeded.
}

func (l *limitedReader) Read(p []byte) (n int, err error) {
	if l.left >= 0 {
		n, err = l.r.Read(p[:min(int64(len(p)), l.left+1)])
		l.left -= int64(n)
	}
	if l.left < 0 {
		return max(0, n-1), &TooLargeError{l.limit}
	}
	return n, err
}

// ReadText reads a text up to a limit, and returns it as UTF-8. It removes a byte order mark and converts UTF-16, which
// programs on Windows write.
func ReadText(r io.Reader, limit MiB) ([]byte, error) {
	return io.ReadAll(transform.NewReader(Limit(r, limit), unicode.BOMOverride(transform.Nop)))
}

// ReadFile is like ReadText, but reads a file. Its errors include the path.
func ReadFile(path string, limit MiB) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := ReadText(file, limit)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}
