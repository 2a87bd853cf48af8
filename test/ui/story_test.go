package ui

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

var laptop = screen{width: 1366, height: 768, scale: 1, colorScheme: "light"}

// TestFirstStory presses the first button, and follows the page until the nodes are gone. It also records the moving picture of the README.
// TestButtons in pkg/cli/admin checks each stage, because a slow browser may skip one.
func TestFirstStory(t *testing.T) {
	const speed, speedOfFilm, pause = 30, 75, 3 * time.Second
	p := openTab(t)
	p.show(t, startPlayground(t, p, speed), laptop)
	p.await(t, "a healthy cluster", `document.querySelector("h1").innerText.startsWith("Healthy")`)
	frames := []frame{{p.screenshot(t), pause}}
	p.click(t, firstButton)
	for began := p.clock(t); !evaluate[bool](t, p, `!!document.querySelector('.tiles [data-state="terminated"]')`); {
		at, shown := p.clock(t), p.screenshot(t)
		if at.Sub(began) > time.Hour {
			t.Fatalf("the nodes are still there:\n%s", evaluate[string](t, p, "document.body.innerText"))
		}
		if evaluate[bool](t, p, `["capacity", "history", "pods", "cost"].some(part =>
			document.getElementById("workload-" + part).getBoundingClientRect().bottom > innerHeight)`) {
			t.Errorf("after %s, the visitor has to scroll", at.Sub(began))
		}
		p.await(t, "the clock to move", fmt.Sprintf(`document.getElementById("live").dataset.time !== %q`, at.Format(time.TimeOnly)))
		frames = append(frames, frame{shown, p.clock(t).Sub(at) / speedOfFilm})
	}
	p.await(t, "the final cost", `document.querySelector(".figures").innerText.includes("Total cost")`)
	if dir := os.Getenv("CAPMGR_SCREENSHOTS"); dir != "" {
		saveFilm(t, filepath.Join(dir, "playground.gif"), append(frames, frame{p.screenshot(t), pause}))
	}
}

// clock returns the time of day that the page shows.
func (p tab) clock(t *testing.T) time.Time {
	t.Helper()
	at, err := time.Parse(time.TimeOnly, evaluate[string](t, p, `document.getElementById("live").dataset.time`))
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// screenshot returns the visible part of the page as PNG.
func (p tab) screenshot(t *testing.T) []byte {
	t.Helper()
	shot, err := chromedp.Call(p.ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{})
	if err != nil {
		t.Fatal(err)
	}
	return shot.Data
}
