package chromium

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// Page is a tab.
type Page struct {
	browser *Browser
	session string

	mu     sync.Mutex
	errors []string
}

// NewPage opens a tab.
func (b *Browser) NewPage(ctx context.Context) (*Page, error) {
	var target struct {
		ID string `json:"targetId"`
	}
	var session struct {
		ID string `json:"sessionId"`
	}
	err := b.call(ctx, "", "Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	if err == nil {
		err = b.call(ctx, "", "Target.attachToTarget", map[string]any{"targetId": target.ID, "flatten": true}, &session)
	}
	if err != nil {
		return nil, err
	}
	p := &Page{browser: b, session: session.ID}
	b.mu.Lock()
	b.pages[session.ID] = p
	b.mu.Unlock()
	return p, errors.Join(p.call(ctx, "Runtime.enable", nil, nil), p.call(ctx, "Log.enable", nil, nil))
}

func (p *Page) call(ctx context.Context, method string, params map[string]any, result any) error {
	return p.browser.call(ctx, p.session, method, params, result)
}

// observe keeps the errors of scripts, and violations of the content security policy.
func (p *Page) observe(m message) {
	var event struct {
		Exception *exception `json:"exceptionDetails"`
		Entry     struct {
			Source string `json:"source"`
			Level  string `json:"level"`
			Text   string `json:"text"`
			URL    string `json:"url"`
		} `json:"entry"`
	}
	if json.Unmarshal(m.Params, &event) != nil {
		return // of another kind
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case m.Method == "Runtime.exceptionThrown" && event.Exception != nil:
		p.errors = append(p.errors, event.Exception.String())
	case m.Method == "Log.entryAdded" && event.Entry.Level == "error" && event.Entry.Source != "network":
		// servers are stopped in tests
		p.errors = append(p.errors, event.Entry.Text+" "+event.Entry.URL)
	}
}

// Errors returns the errors of the pages that the tab has shown.
func (p *Page) Errors() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.errors
}

// exception is an error of a script.
type exception struct {
	Text  string `json:"text"`
	Value struct {
		Description string `json:"description"`
	} `json:"exception"`
}

func (e *exception) String() string { return e.Text + " " + e.Value.Description }

// Navigate shows a page, and waits until it is complete.
func (p *Page) Navigate(ctx context.Context, url string) error {
	var result struct {
		Error string `json:"errorText"`
	}
	if err := p.call(ctx, "Page.navigate", map[string]any{"url": url}, &result); err != nil {
		return err
	}
	if result.Error != "" {
		return fmt.Errorf("open %s: %s", url, result.Error)
	}
	return p.Await(ctx, `document.readyState === "complete"`)
}

// Evaluate returns the value of an expression, or of its promise. result may be nil.
func (p *Page) Evaluate(ctx context.Context, expression string, result any) error {
	var answer struct {
		Result struct {
			Value json.RawMessage `json:"value"`
		} `json:"result"`
		Exception *exception `json:"exceptionDetails"`
	}
	err := p.call(ctx, "Runtime.evaluate", map[string]any{
		"expression":    expression,
		"awaitPromise":  true,
		"returnByValue": true,
	}, &answer)
	if err != nil {
		return err
	}
	if answer.Exception != nil {
		return fmt.Errorf("%s: %s", expression, answer.Exception)
	}
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(answer.Result.Value, result); err != nil {
		return fmt.Errorf("%s: %w", expression, err)
	}
	return nil
}

// Await waits until an expression is true.
func (p *Page) Await(ctx context.Context, expression string) error {
	return p.Evaluate(ctx,
		"new Promise(done => { const check = () => ("+expression+") ? done() : setTimeout(check, 10); check() })", nil)
}

// Press presses and releases a key, such as "Tab" or "/".
func (p *Page) Press(ctx context.Context, key string) error {
	params := map[string]any{"type": "keyDown", "key": key, "code": key}
	switch key {
	case "Tab":
		params["windowsVirtualKeyCode"] = 9
	case "Enter":
		params["windowsVirtualKeyCode"], params["text"] = 13, "\r"
	case "ArrowRight":
		params["windowsVirtualKeyCode"] = 39
	default:
		params["text"] = key
	}
	if err := p.call(ctx, "Input.dispatchKeyEvent", params, nil); err != nil {
		return err
	}
	return p.call(ctx, "Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": key, "code": key}, nil)
}

// Screen is what a page is shown on.
type Screen struct {
	Width, Height int
	Dark          bool
	Phone         bool
}

// Show sets the screen.
func (p *Page) Show(ctx context.Context, s Screen) error {
	scheme, scale := "light", 1
	if s.Dark {
		scheme = "dark"
	}
	if s.Phone {
		scale = 2
	}
	return errors.Join(
		p.call(ctx, "Emulation.setDeviceMetricsOverride", map[string]any{
			"width":             s.Width,
			"height":            s.Height,
			"deviceScaleFactor": scale,
			"mobile":            s.Phone,
		}, nil),
		p.call(ctx, "Emulation.setEmulatedMedia", map[string]any{
			"features": []map[string]string{{"name": "prefers-color-scheme", "value": scheme}},
		}, nil))
}

// Screenshot returns what the screen shows as PNG, without the empty part below an element.
func (p *Page) Screenshot(ctx context.Context, selector string) ([]byte, error) {
	var size struct{ Width, Height float64 }
	if err := p.Evaluate(ctx,
		fmt.Sprintf(
			`({width: innerWidth, height: Math.min(innerHeight, document.querySelector(%q).getBoundingClientRect().bottom)})`, selector), &size); err != nil {
		return nil, err
	}
	var result struct {
		Data []byte `json:"data"`
	}
	err := p.call(ctx, "Page.captureScreenshot", map[string]any{
		"clip": map[string]any{"x": 0, "y": 0, "width": size.Width, "height": size.Height, "scale": 1},
	}, &result)
	return result.Data, err
}
