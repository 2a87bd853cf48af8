package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/console/web"
)

// experiment is a suggestion on the example's page. It only edits a file, as the user could do by hand.
type experiment struct {
	web.Experiment

	// edit returns the new text of the file. An empty text stands for a file that does not exist.
	edit func(text string) string
}

var experiments = []experiment{
	{
		web.Experiment{
			ID: "budget", File: "queues.yaml", Title: "Raise a budget to $15.37/h",
			Before: "tune is waiting, because research may spend only $12 per hour.",
			After:  "capmgr buys four nodes, and tune starts when they have booted.",
		},
		func(text string) string {
			return strings.Replace(text, "{maxHourlyCost: 12}", "{maxHourlyCost: 15.37}", 1)
		},
	},
	{
		web.Experiment{
			ID: "waste", File: "benchmark.yaml", Title: "Delete a forgotten job",
			Before: "benchmark finished days ago, but still holds GPUs that its team needs.",
			After:  "transcribe starts on the GPUs that benchmark has held.",
		},
		func(string) string { return "" },
	},
	{
		web.Experiment{
			ID: "preempt", File: "assistant.yaml", Title: "Launch an urgent service",
			Before: "All GPUs are in use, and inference cannot wait for new nodes.",
			After:  "assistant takes two workers from vision, which is over its quota.",
		},
		func(text string) string { return cmp.Or(text, string(exampleFile("assistant.yaml"))) },
	},
}

// edited returns the path of the experiment's file, and its text before and after the edit.
func (e experiment) edited(dir string) (path, before, after string, err error) {
	path = filepath.Join(dir, e.File)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return path, "", e.edit(""), nil
	}
	if err != nil {
		return path, "", "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxPlaygroundFiles+1))
	if len(text) > maxPlaygroundFiles {
		err = fmt.Errorf("%s has more than %d MiB", path, maxPlaygroundFiles>>20)
	}
	return path, string(text), e.edit(string(text)), err
}

// experiments returns the suggestions for the page. An experiment counts as done if its edit would change nothing.
func (p *playgroundSession) experiments() (all []web.Experiment) {
	if !p.isExample {
		return nil
	}
	for _, e := range experiments {
		if _, before, after, err := e.edited(p.dir); err == nil {
			e.Done = before == after
			all = append(all, e.Experiment)
		}
	}
	return all
}

// runExperiment edits the file of an experiment, and applies it at once.
func (p *playgroundSession) runExperiment(id string) error {
	k := slices.IndexFunc(experiments, func(e experiment) bool { return e.ID == id })
	if k < 0 || !p.isExample {
		return fmt.Errorf("this playground has no experiment %q", id)
	}
	p.mu.Lock() // The clock must not read a file that is half written.
	path, before, after, err := experiments[k].edited(p.dir)
	switch {
	case err != nil || before == after:
	case after == "":
		err = os.Remove(path)
	default:
		err = os.WriteFile(path, []byte(after), 0o600)
	}
	p.mu.Unlock()
	return cmp.Or(err, p.reload())
}
