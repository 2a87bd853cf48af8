// Package ui tests the web page of capmgr in a headless Chromium. Run it with `make test-ui`.
package ui

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/test/framework/chromium"
)

const timeout = 2 * time.Minute // the test machine may be busy

var (
	desktop = chromium.Screen{Width: 1280, Height: 900}
	night   = chromium.Screen{Width: 1280, Height: 900, Dark: true}
	phone   = chromium.Screen{Width: 390, Height: 844, Phone: true}
)

// tab is a tab of Chromium in a test.
type tab struct{ *chromium.Page }

// openTab starts Chromium. The test fails if a page has errors, such as violations of its content security policy.
func openTab(t *testing.T) tab {
	t.Helper()
	program := os.Getenv("CAPMGR_CHROMIUM")
	if program == "" {
		t.Skip("requires Chromium: run make test-ui")
	}
	browser, err := chromium.Start(program)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := browser.Close(); err != nil {
			t.Error(err)
		}
	})
	page, err := browser.NewPage(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, text := range page.Errors() {
			t.Errorf("a page has an error: %s", text)
		}
	})
	return tab{page}
}

func (p tab) show(t *testing.T, url string, s chromium.Screen) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := p.Show(ctx, s); err != nil {
		t.Fatal(err)
	}
	if err := p.Navigate(ctx, url); err != nil {
		t.Fatal(err)
	}
}

// await waits until an expression is true in the page.
func (p tab) await(t *testing.T, what, expression string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := p.Await(ctx, expression); err != nil {
		text := ""
		_ = p.Evaluate(t.Context(), "document.body.innerText", &text) // for the message only
		t.Fatalf("wait for %s: %v; the page says:\n%s", what, err, strings.TrimSpace(text))
	}
}

func (p tab) evaluate(t *testing.T, expression string, result any) {
	t.Helper()
	if err := p.Evaluate(t.Context(), expression, result); err != nil {
		t.Fatal(err)
	}
}

// picture writes a picture of the screen to CAPMGR_SCREENSHOTS, if that is set.
func (p tab) picture(t *testing.T, name string) {
	t.Helper()
	dir := os.Getenv("CAPMGR_SCREENSHOTS")
	if dir == "" {
		return
	}
	data, err := p.Screenshot(t.Context(), "main")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), data, 0o600); err != nil {
		t.Fatal(err)
	}
}
