package terminal

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"
)

// progressInterval is how often the progress line is updated. A command that ends sooner never shows one.
const progressInterval = 500 * time.Millisecond

// progressLine is a line that is overwritten in place.
type progressLine struct {
	mu            sync.Mutex
	out           io.Writer
	wanted, shown string
}

var progress progressLine

// SetProgress says what the command is doing. The text is shown until there is other output. Calls are cheap, so they
// need not be throttled.
func SetProgress(text string) {
	progress.mu.Lock()
	defer progress.mu.Unlock()
	progress.wanted = text
}

// HideProgress removes the progress line until the next call of SetProgress.
func HideProgress() {
	SetProgress("")
	progress.draw()
}

// ShowProgress displays the texts of SetProgress until ctx is done. It does nothing unless standard error is a terminal.
func ShowProgress(ctx context.Context) {
	file := File(Stderr)
	if file == nil {
		return
	}
	progress.mu.Lock()
	progress.out = file
	progress.mu.Unlock()
	ticks := time.NewTicker(progressInterval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			progress.draw()
		}
	}
}

// draw writes only if the text has changed, because a credential plugin of kubectl may be asking for a password on the same line.
func (p *progressLine) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out != nil && p.wanted != p.shown {
		const clearLine = "\r\x1b[K"
		fmt.Fprint(p.out, clearLine, Escape(p.wanted))
		p.shown = p.wanted
	}
}
