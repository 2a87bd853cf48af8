// Package chromium drives a headless Chromium, with the few commands that tests of web pages need. It speaks the
// DevTools protocol through a pipe: https://chromedevtools.github.io/devtools-protocol.
package chromium

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"
)

// Browser is a running Chromium. Close it.
type Browser struct {
	command *exec.Cmd
	profile string
	in      *os.File

	mu      sync.Mutex
	last    int                  // ID of the last command
	answers map[int]chan message // by ID of the command
	pages   map[string]*Page     // by session
	done    chan struct{}        // closed when the browser has gone
}

// message is a command, its answer, or an event.
type message struct {
	ID      int             `json:"id,omitempty"`
	Session string          `json:"sessionId,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  json.RawMessage `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *struct {
		Message string `json:"message"`
	} `json:"error,omitempty"`
}

// Start starts a program with a profile of its own.
func Start(program string) (*Browser, error) {
	profile, err := os.MkdirTemp("", "chromium-")
	if err != nil {
		return nil, fmt.Errorf("start Chromium: %w", err)
	}
	commands, in, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start Chromium: %w", err)
	}
	out, events, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start Chromium: %w", err)
	}
	b := &Browser{
		profile: profile,
		in:      in,
		answers: map[int]chan message{},
		pages:   map[string]*Page{},
		done:    make(chan struct{}),
	}
	//nolint:gosec,noctx // Close ends it
	b.command = exec.Command(program, "--headless", "--remote-debugging-pipe", "--user-data-dir="+profile,
		"--no-first-run", "--hide-scrollbars",
		"--disable-background-networking", "--disable-component-update",
		"--disable-extensions", "--disable-gpu", "--disable-dev-shm-usage",
		"--no-sandbox") // it is not available to root, and the pages are our own
	b.command.ExtraFiles = []*os.File{commands, events} // Chromium expects them as descriptors 3 and 4
	err = b.command.Start()
	_, _ = commands.Close(), events.Close() // Chromium has them
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start Chromium: %w", err), in.Close(), out.Close(), os.RemoveAll(profile))
	}
	go b.receive(out)
	return b, nil
}

// receive passes on answers and events until the browser has gone. Messages end with a zero byte.
func (b *Browser) receive(out *os.File) {
	defer close(b.done)
	defer out.Close()
	in := bufio.NewReader(out)
	for {
		data, err := in.ReadBytes(0)
		if err != nil {
			return
		}
		var m message
		if err := json.Unmarshal(bytes.TrimSuffix(data, []byte{0}), &m); err != nil {
			return // without the protocol, nothing works
		}
		b.mu.Lock()
		answer, page := b.answers[m.ID], b.pages[m.Session]
		delete(b.answers, m.ID)
		b.mu.Unlock()
		switch {
		case answer != nil:
			answer <- m
		case page != nil:
			page.observe(m)
		}
	}
}

// call sends a command to the browser, or to a page, and waits for the answer. result may be nil.
func (b *Browser) call(ctx context.Context, session, method string, params map[string]any, result any) error {
	if params == nil {
		params = map[string]any{} // null is an error
	}
	text, err := json.Marshal(params)
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	answer := make(chan message, 1)
	b.mu.Lock()
	b.last++
	b.answers[b.last] = answer
	data, err := json.Marshal(message{ID: b.last, Session: session, Method: method, Params: text})
	if err == nil {
		_, err = b.in.Write(append(data, 0))
	}
	b.mu.Unlock()
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	select {
	case m := <-answer:
		if m.Error != nil {
			return fmt.Errorf("%s: %s", method, m.Error.Message)
		}
		if result == nil {
			return nil
		}
		if err := json.Unmarshal(m.Result, result); err != nil {
			return fmt.Errorf("%s: %w", method, err)
		}
		return nil
	case <-b.done:
		return fmt.Errorf("%s: Chromium has ended", method)
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", method, ctx.Err())
	}
}

// Close ends the browser, with all of its processes.
func (b *Browser) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err := b.call(ctx, "", "Browser.close", nil, nil)
	if err != nil {
		err = errors.Join(err, b.command.Process.Kill())
	}
	return errors.Join(err, b.command.Wait(), b.in.Close(), os.RemoveAll(b.profile))
}
