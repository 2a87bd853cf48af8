package playground

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	simulated "github.com/capmgr/capmgr/pkg/simulate/playground"
)

// Session keeps a simulated cluster in sync with the files of a directory, and moves its clock.
type Session struct {
	Options

	// Page serves the web page.
	Page web.Server
	// WallClock limits the time that the search for advice may take.
	WallClock func() time.Time

	out io.Writer
	// address is set once the playground is served.
	address address
	// isExample is true if the cluster is the built-in example, which comes with a simulated history.
	isExample bool
	// last is the last decision, which pages can read without waiting for the simulation.
	last atomic.Pointer[decision]
	// ledger is replaced whenever the clock has moved, so that pages need not wait for the simulation.
	ledger atomic.Pointer[ledger.Ledger]

	// filesError is the cause of the last error of Reload, or points to nil.
	filesError atomic.Pointer[error]

	// filesMu is separate from mu, so that checking unchanged files does not wait for the simulation. It is taken first.
	filesMu sync.Mutex
	// files has the text that was last read from each path. If the files could not be applied, invalid says why.
	files   map[string]string
	invalid error

	mu      sync.Mutex
	cluster *simulated.Playground
}

// NewSession builds the cluster and applies the files. If the directory has none, it writes the initial ones.
func NewSession(ctx context.Context, o Options, out io.Writer) (*Session, error) {
	start, jobs, err := o.prepare(out)
	if err != nil {
		return nil, err
	}
	p := &Session{Options: o, out: out, WallClock: time.Now, isExample: o.hasPast()}
	if p.isExample {
		start.Time = exampleBegins
	}
	p.filesError.Store(new(error))
	p.setUpPage()
	p.cluster, err = simulated.New(start, func(s *snapshot.Snapshot, done *plan.Plan) {
		p.last.Store(&decision{s, done.Statuses})
		p.Page.Record(s, done)
	})
	if err != nil {
		return nil, err
	}
	if p.isExample {
		p.cluster.InventPrograms()
		fmt.Fprintln(out, "Simulating a month of example jobs...")
		if err := livePast(ctx, p.cluster); err != nil {
			return nil, fmt.Errorf("simulate the past of the example: %w", err)
		}
	}
	p.cluster.Submit(jobs)
	if err := p.Reload(); err != nil {
		return nil, err
	}
	return p, nil
}

// run serves the playground until ctx is done. page is the ui command, which connects to the playground like any other client.
func (p *Session) run(ctx context.Context, page *cobra.Command) error {
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := p.Advance(limited, 0); err != nil { // This gives the first page its start times and its ledger.
		return err
	}
	stop, err := p.Serve(ctx)
	if err != nil {
		return err
	}
	defer stop()
	if err := p.address.connect(page); err != nil {
		return err
	}
	fmt.Fprintf(p.out, `The cluster is simulated, and nothing is bought. Its clock moves %d seconds in each second.

To change it, edit the YAML files in %s. To ask it, run these in another terminal:

  capmgr status --playground
  capmgr usage --playground
  capmgr explain --playground %s
  capmgr plan --playground -f YOUR-JOB.yaml

`, p.Speed, p.Dir+string(filepath.Separator), p.exampleTarget())
	group, ctx := errgroup.WithContext(ctx)
	page.SetContext(ctx)
	page.SetOut(p.out)
	group.Go(func() error { return page.RunE(page, nil) })
	group.Go(func() error { p.keepTime(ctx); return nil })
	return group.Wait()
}

// exampleTarget returns an argument for capmgr explain.
func (p *Session) exampleTarget() string {
	target := "TYPE/NAME"
	for _, o := range p.State().Objects {
		if rc, is := o.(*rayv1.RayCluster); is && rc.Namespace == "default" && len(rc.OwnerReferences) == 0 {
			target = "raycluster/" + rc.Name
		}
	}
	return target
}

// keepTime applies the files and advances the clock once per second. It continues after an error, because the next edit may fix it.
func (p *Session) keepTime(ctx context.Context) {
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	for reported := ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
		}
		limited, cancel := context.WithTimeout(ctx, time.Second/2) // A large cluster gets a slower clock instead of a stalled page.
		err := errors.Join(p.Reload(), p.Advance(limited, time.Duration(p.Speed)*time.Second))
		cancel()
		if err != nil && err.Error() != reported {
			fmt.Fprintln(p.out, err)
		}
		reported = fmt.Sprint(err)
	}
}

// Advance moves the clock by d, or as far as it gets until ctx is done.
func (p *Session) Advance(ctx context.Context, d time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.cluster.Advance(ctx, d)
	p.ledger.Store(p.cluster.Ledger())
	return err
}

// Statuses returns the statuses of the last scheduling cycle, which the page shows.
func (p *Session) Statuses() []*plan.Status { return p.last.Load().statuses }

// State returns the cluster as it is now.
func (p *Session) State() *simulate.ClusterSnapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cluster.Snapshot()
}

// Reload applies the files if they have changed.
func (p *Session) Reload() error {
	p.filesMu.Lock()
	defer p.filesMu.Unlock()
	files, err := p.readFiles()
	if err == nil && !maps.Equal(files, p.files) {
		p.invalid = p.apply(files)
		p.files = files
	}
	err = cmp.Or(err, p.invalid)
	p.filesError.Store(&err)
	if err != nil {
		return fmt.Errorf("the files of the playground are not applied: %w", err)
	}
	return nil
}

func (p *Session) apply(files map[string]string) error {
	loaded, err := config.Decode([]byte(files[p.configPath()]))
	if err != nil {
		return fmt.Errorf("configuration %s is invalid:\n%w", p.configPath(), err)
	}
	var all []runtime.Object
	pathOf := map[runtime.Object]string{}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if path == p.configPath() {
			continue
		}
		objects, leftOut, err := objectsIn(files[path])
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if len(leftOut) > 0 && files[path] != p.files[path] {
			fmt.Fprintf(p.out, "%s: not simulated: %s\n", path, strings.Join(leftOut, ", "))
		}
		all = append(all, objects...)
		for _, o := range objects {
			pathOf[o] = path
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	changes, err := p.cluster.Sync(loaded, all)
	var invalid *simulated.InputError
	if errors.As(err, &invalid) {
		err = fmt.Errorf("%s: %w", cmp.Or(pathOf[invalid.Manifest], p.configPath()), err)
	}
	if p.files != nil && len(changes) > 0 {
		fmt.Fprintf(p.out, "%s  %s\n", p.cluster.Now().UTC().Format("15:04"), strings.Join(changes, ", "))
	}
	return err
}
