// Package ui tests the web page of capmgr in a headless Chromium. Run it with `make test-ui`.
package ui

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// timeout limits each step. It is generous because the machine may be busy.
const timeout = 2 * time.Minute

// screen describes the device that shows a page.
type screen struct {
	width, height int64
	scale         float64
	colorScheme   string
	mobile        bool
}

var (
	desktop = screen{width: 1280, height: 900, scale: 1, colorScheme: "light"}
	night   = screen{width: 1280, height: 900, scale: 1, colorScheme: "dark"}
	phone   = screen{width: 390, height: 844, scale: 2, colorScheme: "light", mobile: true}

	phoneAtNight = screen{width: 360, height: 780, scale: 2, colorScheme: "dark", mobile: true}
)

// tab is a tab of Chromium. Its methods fail the test if the browser reports an error.
type tab struct {
	ctx context.Context //nolint:containedctx // chromedp identifies a tab by its context
}

// openTab starts Chromium, which runs until the test ends.
func openTab(t *testing.T) tab {
	t.Helper()
	program := os.Getenv("CAPMGR_CHROMIUM")
	if program == "" {
		t.Skip("requires Chromium: run make test-ui")
	}
	ctx, closeBrowser := chromedp.NewContext(t.Context(), chromedp.WithAllocatorOptions(
		chromedp.ExecPath(program),
		chromedp.StartTimeout(timeout),
		chromedp.DisableGPU,
		chromedp.Flag("disable-lcd-text", true), // Colored edges would use up the palette of a film.
		// The sandbox is not available in most containers, and the browser opens only our own pages.
		chromedp.NoSandbox,
		// These flags keep the browser from reaching anything but the servers of the test.
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"),
		chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("disable-component-update", true),
	))
	t.Cleanup(closeBrowser)
	p := tab{ctx}
	p.failOnPageErrors(t)
	return p
}

// failOnPageErrors makes the test fail at its end if a script has thrown an exception or a page has violated its
// content security policy. Network errors are expected, because tests stop their servers.
func (p tab) failOnPageErrors(t *testing.T) {
	t.Helper()
	var mu sync.Mutex
	var problems []string
	err := chromedp.Listen(p.ctx, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			problems = append(problems, (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error())
		case *log.EventEntryAdded:
			if e.Entry.Level == log.EntryLevelError && e.Entry.Source != log.EntrySourceNetwork {
				problems = append(problems, e.Entry.Text+" "+e.Entry.URL)
			}
		}
	})
	if err != nil {
		t.Fatalf("start Chromium: %v", err)
	}
	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		for _, problem := range problems {
			t.Errorf("a page has an error: %s", problem)
		}
	})
}

// run runs an action in a tab and returns its result.
func run[T any](t *testing.T, p tab, action chromedp.Action[T]) T {
	t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// evaluate returns the value of a JavaScript expression.
func evaluate[T any](t *testing.T, p tab, expression string) T {
	t.Helper()
	return run(t, p, chromedp.Evaluate[T](expression))
}

// execute runs JavaScript for its effect.
func (p tab) execute(t *testing.T, script string) {
	t.Helper()
	evaluate[chromedp.Void](t, p, script)
}

// show opens a page on a screen and waits until it has loaded.
func (p tab) show(t *testing.T, url string, s screen) {
	t.Helper()
	emulate := chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
			Width: s.width, Height: s.height, DeviceScaleFactor: s.scale, Mobile: s.mobile,
		})
		if err != nil {
			return err
		}
		_, err = chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: s.colorScheme}},
		})
		return err
	})
	run(t, p, chromedp.Steps(emulate, chromedp.Navigate(url)))
}

// await waits until a JavaScript expression is true.
func (p tab) await(t *testing.T, what, expression string) {
	t.Helper()
	err := chromedp.Do(p.ctx, chromedp.Poll[chromedp.Void](expression,
		chromedp.WithPollingInterval(10*time.Millisecond), chromedp.WithPollingTimeout(timeout)))
	if err != nil {
		t.Errorf("wait for %s: %v", what, err)
		t.Fatalf("the page says:\n%s", strings.TrimSpace(evaluate[string](t, p, "document.body.innerText")))
	}
}

// picture saves a screenshot in the folder CAPMGR_SCREENSHOTS, if that variable is set. It ends below the element that a
// selector finds.
func (p tab) picture(t *testing.T, name, lastElement string) {
	t.Helper()
	dir := os.Getenv("CAPMGR_SCREENSHOTS")
	if dir == "" {
		return
	}
	clip := evaluate[page.Viewport](t, p, fmt.Sprintf(`({scale: 1, width: innerWidth,
		height: Math.min(4000, document.querySelector(%q).getBoundingClientRect().bottom + 15)})`, lastElement))
	screenshot, err := chromedp.Call(p.ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{Clip: &clip, CaptureBeyondViewport: new(true)})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), screenshot.Data, 0o600); err != nil {
		t.Fatal(err)
	}
}
