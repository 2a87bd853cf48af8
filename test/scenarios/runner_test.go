package scenarios

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/test/framework/invariants"
)

// Names of files in a scenario.
const (
	configFile  = "config.yaml"
	clusterFile = "cluster.yaml"
	eventsFile  = "events"
)

// startTime is the time at the start of each scenario.
var startTime = time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)

// newScenario creates the cluster of a scenario.
func newScenario(a *txtar.Archive) (*scenario, error) {
	s := &scenario{
		start: startTime, files: map[string][]byte{}, rejected: map[string]int{}, bootTimes: map[string]time.Duration{},
		refusing: map[string]bool{}, refusedBinds: map[string]int{}, corrections: map[string]func(){},
	}
	for _, f := range a.Files {
		if _, twice := s.files[f.Name]; twice {
			return nil, fmt.Errorf("duplicate file %s", f.Name)
		}
		s.files[f.Name] = f.Data
	}
	config, err := config.Decode(s.files[configFile])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", configFile, err)
	}
	short, _, err := parseCluster(s.files[clusterFile])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", clusterFile, err)
	}
	groups := map[string]*simulate.Group{}
	for name, spec := range short.Cloud {
		if groups[name], err = spec.group(name); err != nil {
			return nil, fmt.Errorf("%s: %w", clusterFile, err)
		}
	}
	world, err := simulate.New(config, groups, startTime)
	if err != nil {
		return nil, err
	}
	s.world = invariants.Check(world)
	if err := create(s.world.World, s.files[clusterFile]); err != nil {
		return nil, fmt.Errorf("%s: %w", clusterFile, err)
	}
	return s, nil
}

// runAll runs the events and returns them with their output. A line is an event, a comment (#), or an indented line
// with the expected output of the event before it. Events between `repeat N` and `end` run N times, without output.
func (s *scenario) runAll(events []byte) ([]byte, error) {
	var out bytes.Buffer
	lines := strings.Split(strings.TrimRight(string(events), "\n"), "\n")
	for n := 0; n < len(lines); n++ {
		line := lines[n]
		if strings.HasPrefix(line, indent) {
			continue
		}
		fmt.Fprintln(&out, line)
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if times, ok := strings.CutPrefix(line, "repeat "); ok {
			end := n + 1 + slices.Index(lines[n+1:], "end")
			if end == n {
				return out.Bytes(), fmt.Errorf("events line %d: %s: missing end", n+1, line)
			}
			for _, l := range lines[n+1 : end+1] {
				fmt.Fprintln(&out, l)
			}
			if err := s.repeat(times, lines[n+1:end], n+2); err != nil {
				return out.Bytes(), err
			}
			n = end
			continue
		}
		printed, err := s.runEvent(line)
		for _, l := range strings.Split(strings.TrimRight(printed, "\n"), "\n") {
			if l != "" {
				fmt.Fprintln(&out, indent+l)
			}
		}
		if err != nil {
			return out.Bytes(), fmt.Errorf("events line %d: %s: %w", n+1, line, err)
		}
	}
	return out.Bytes(), nil
}

// repeat runs events several times. Their output is dropped, so the statuses in it do not count as printed.
func (s *scenario) repeat(times string, lines []string, from int) error {
	defer func(before statusLines) { s.printed = before }(s.printed)
	n, err := strconv.Atoi(times)
	if err != nil {
		return fmt.Errorf("events line %d: repeat: %w", from-1, err)
	}
	for repetition := range n {
		for k, line := range lines {
			if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
				continue
			}
			if printed, err := s.runEvent(line); err != nil {
				return fmt.Errorf("events line %d, repetition %d: %s: %w\n%s", from+k, repetition+1, line, err, printed)
			}
		}
	}
	return nil
}

const indent = "    "
