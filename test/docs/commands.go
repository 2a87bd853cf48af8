package docs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Command is a shell command of a page.
type Command struct {
	Page    string
	Line    int
	Section string
	Text    string
	Output  string // Output is what the page shows as the command's output. It may be empty.
	File    File   // File is zero unless the command reads a file that the page shows.
}

// File is a yaml block whose first line is a comment with the name under which the reader saves it.
type File struct{ Name, Text string }

var fileName = regexp.MustCompile(`^# (\S+\.yaml)\n`)

// Files returns the files that the page shows.
func (p *Page) Files() (files []File) {
	for _, b := range p.Blocks {
		if m := fileName.FindStringSubmatch(b.Text); m != nil && b.Language == "yaml" {
			files = append(files, File{m[1], b.Text})
		}
	}
	return files
}

// Commands returns the commands in the page's sh blocks. A text block that directly follows such a block is the output
// of its last command.
func (p *Page) Commands() []Command {
	var out []Command
	for k, b := range p.Blocks {
		switch {
		case b.Language == "sh":
			out = append(out, p.split(b)...)
		case b.Language == "text" && b.Follows && p.Blocks[k-1].Language == "sh":
			out[len(out)-1].Output = b.Text
		}
	}
	for _, f := range p.Files() {
		for k, c := range out {
			if slices.Contains(strings.Fields(c.Text), f.Name) {
				out[k].File = f
			}
		}
	}
	return out
}

var hereDocument = regexp.MustCompile(`<<(\w+)`)

// split returns the commands in a block. Each line ends a command, unless the line ends in a backslash or a pipe, or
// begins a here-document.
func (p *Page) split(b Block) (out []Command) {
	text, end := "", "" // end is the last line of the here-document
	for k, line := range strings.Split(b.Text, "\n") {
		if text == "" && (strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#")) {
			continue
		}
		text += line + "\n"
		if m := hereDocument.FindStringSubmatch(line); m != nil {
			end = m[1]
		} else if line == end {
			end = ""
		}
		last := strings.TrimSpace(line)
		if end == "" && !strings.HasSuffix(last, `\`) && !strings.HasSuffix(last, "|") {
			out = append(out, Command{
				Page:    p.Path,
				Line:    b.Line + k - strings.Count(text, "\n") + 1,
				Section: b.Section,
				Text:    fromCheckout(strings.TrimSpace(text)),
			})
			text = ""
		}
	}
	return out
}

var (
	publishedChart = regexp.MustCompile(`oci://ghcr\.io/capmgr/charts/capmgr --version \S+`)
	publishedCRDs  = regexp.MustCompile(`https://\S+/capmgr-crds\.yaml`)
)

// fromCheckout makes a command use the chart of this checkout, because the tests run before that chart is published.
func fromCheckout(command string) string {
	return publishedCRDs.ReplaceAllString(publishedChart.ReplaceAllString(command, "deploy/chart"), "deploy/chart/crds")
}

// Run runs the command with bash. If the page shows the command's output, or if the command is `capmgr explain`, it is
// assumed to be read-only. Run then repeats it until it succeeds with that output or ctx ends, because the cluster
// needs time that a human reader would give it anyway.
func (c Command) Run(ctx context.Context, dir string, env []string) error {
	if c.File.Name != "" {
		if err := os.WriteFile(filepath.Join(dir, c.File.Name), []byte(c.File.Text), 0o600); err != nil {
			return fmt.Errorf("%s:%d: save its file: %w", c.Page, c.Line, err)
		}
	}
	repeat := c.Output != "" || strings.HasPrefix(c.Text, "capmgr explain ")
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var last error
	for {
		out, err := c.runOnce(ctx, dir, env)
		if err == nil && c.Output != "" && !Matches(c.Output, out) {
			err = fmt.Errorf("its output should be\n%s\nand is\n%s", c.Output, out)
		}
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // otherwise the error is only that time is up
			last = err
		}
		if ctx.Err() != nil || !repeat {
			return fmt.Errorf("%s:%d: %s: %w", c.Page, c.Line, c.Text, last)
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

func (c Command) runOnce(ctx context.Context, dir string, env []string) (string, error) {
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", c.Text)
	cmd.Dir, cmd.Env = dir, env
	cmd.WaitDelay = time.Second
	var out, problems bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &problems
	err := cmd.Run()
	// capmgr exits with 1 to report a result, such as that a plan has steps. It exits with 255 after an error.
	exit := new(exec.ExitError)
	if errors.As(err, &exit) && exit.ExitCode() == 1 && strings.HasPrefix(c.Text, "capmgr ") {
		err = nil
	}
	if err != nil {
		return "", fmt.Errorf("%w\n%s%s", err, out.String(), problems.String())
	}
	return out.String(), nil
}

var (
	times  = regexp.MustCompile(`\b\d\d:\d\d(:\d\d)?\b|\b(\d+h)?(\d+m)?\d+s\b`)
	spaces = regexp.MustCompile(` *\n| +`)
)

// Matches reports whether a command printed what a page shows. Times and the width of spaces may differ, and … stands
// for anything.
func Matches(shown, printed string) bool {
	normal := func(text string) string {
		text = times.ReplaceAllString(text, "TIME")
		return strings.TrimSpace(spaces.ReplaceAllStringFunc(text, func(s string) string { return s[len(s)-1:] }))
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(normal(shown)), "…", `(?s:.*)`)
	return regexp.MustCompile("^" + pattern + "$").MatchString(normal(printed))
}
