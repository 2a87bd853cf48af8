package guard_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/util/guard"
)

func divide(a, b int) (int, error) { return a / b, nil }

func TestPanicBecomesError(t *testing.T) {
	var reports []string
	guard.SetReporter(func(step string, err error, stack string) {
		reports = append(reports, step+": "+err.Error())
		if !strings.Contains(stack, "guard_test.divide") {
			t.Errorf("the stack does not show where the panic happened:\n%s", stack)
		}
	})
	t.Cleanup(func() { guard.SetReporter(nil) })

	if got, err := guard.Get("divide", func() (int, error) { return divide(6, 3) }); got != 2 || err != nil {
		t.Errorf("without a panic: got %d and error %v", got, err)
	}
	if err := guard.Run("read", func() error { return io.EOF }); !errors.Is(err, io.EOF) {
		t.Errorf("got error %v, want the error of the step", err)
	}
	if _, err := guard.Get("divide", func() (int, error) { return divide(6, 0) }); !errors.Is(err, guard.ErrPanic) {
		t.Errorf("after a panic: got error %v", err)
	}
	const want = "divide: internal error: runtime error: integer divide by zero"
	if len(reports) != 1 || reports[0] != want {
		t.Errorf("got the reports %q, want only %q", reports, want)
	}
}

func TestDoWithoutReporter(t *testing.T) {
	if !guard.Do("nothing", func() {}) || guard.Do("divide", func() { _, _ = divide(1, 0) }) {
		t.Error("Do does not say whether the step has finished")
	}
}
