package admin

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

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/playground"
)

// maxSpeed is one simulated hour per second.
const maxSpeed = 3600

type playgroundOptions struct {
	dir, config, snapshot, trace string
	speed                        int
	// begins is the time of a cluster that has neither a snapshot nor a past. Zero means now.
	begins time.Time
}

func newPlaygroundCommand() *cobra.Command {
	var o playgroundOptions
	page := cli.NewUICommand()
	cmd := &cobra.Command{
		Use:   "playground [DIRECTORY]",
		Short: "Run capmgr on a simulated cluster, with nothing else installed",
		Long: `Runs the decisions of capmgr on a simulated cluster and cloud, faster than real time, and opens the web page.

The cluster is defined by the YAML files in a directory, ./playground by default. If there are none, an example with
four teams and a month of spending is written there. Each change to the files is applied within a second. To ask the
playground instead of a real cluster, pass --playground to status, explain, plan, usage or ui.`,
		Example: `  capmgr playground
  capmgr playground --config config.yaml --trace week.csv --speed 600
  capmgr playground --snapshot cluster.json.gz`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			cli.SilenceLibraries()
			if o.speed < 0 || o.speed > maxSpeed {
				return fmt.Errorf("--speed must be from 0 to %d; got %d", maxSpeed, o.speed)
			}
			o.dir = cmp.Or(strings.Join(args, ""), o.defaultDirectory())
			p, err := newPlayground(cmd.Context(), o, cmd.OutOrStdout())
			if err != nil {
				return err
			}
			return p.run(cmd.Context(), page)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.config, "config", "", "your own configuration file, instead of config.yaml in the directory")
	f.StringVar(&o.snapshot, "snapshot", "", "start with the cluster in this file of the command snapshot")
	f.StringVar(&o.trace, "trace", "", "submit the jobs of this CSV file, as the command simulate does")
	f.IntVar(&o.speed, "speed", 30, "simulated seconds per second; 0 stops the clock")
	f.AddFlag(page.Flag("port"))
	f.AddFlag(page.Flag("no-browser"))
	return cmd
}

// defaultDirectory returns a directory name that depends on the flags, so that the example files from an earlier run are not
// mixed into a user's own cluster.
func (o playgroundOptions) defaultDirectory() string {
	dir := "playground"
	for _, file := range []string{o.snapshot, o.trace, o.config} {
		if name, _, _ := strings.Cut(filepath.Base(file), "."); name != "" {
			dir += "-" + name
		}
	}
	return dir
}

// playgroundSession keeps a simulated cluster in sync with the files of a directory, and moves its clock.
type playgroundSession struct {
	playgroundOptions

	out  io.Writer
	page web.Server
	// wallClock limits the time that the search for advice may take.
	wallClock func() time.Time
	// address is set once the playground is served.
	address playgroundAddress
	// isExample is true if the cluster is the built-in example, which comes with a simulated history.
	isExample bool
	// last is the last decision, which pages can read without waiting for the simulation.
	last atomic.Pointer[decision]
	// ledger is replaced whenever the clock has moved, so that pages need not wait for the simulation.
	ledger atomic.Pointer[ledger.Ledger]

	mu      sync.Mutex
	cluster *playground.Playground
	// files has the text that was last read from each path. If the files could not be applied, invalid says why.
	files   map[string]string
	invalid error
}

func newPlayground(ctx context.Context, o playgroundOptions, out io.Writer) (*playgroundSession, error) {
	start, jobs, err := o.prepare(out)
	if err != nil {
		return nil, err
	}
	p := &playgroundSession{playgroundOptions: o, out: out, wallClock: time.Now, isExample: o.hasPast()}
	if p.isExample {
		start.Time = exampleBegins
	}
	p.setUpPage()
	p.cluster, err = playground.New(start, func(s *snapshot.Snapshot, done *plan.Plan) {
		p.last.Store(&decision{s, done.Statuses})
		p.page.Record(s, done)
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
	if err := p.reload(); err != nil {
		return nil, err
	}
	return p, nil
}

// run serves the playground until ctx is done. page is the ui command, which connects to the playground like any other client.
func (p *playgroundSession) run(ctx context.Context, page *cobra.Command) error {
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := p.advance(limited, 0); err != nil { // This gives the first page its start times and its ledger.
		return err
	}
	stop, err := p.serve(ctx)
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

`, p.speed, p.dir+string(filepath.Separator), p.exampleTarget())
	group, ctx := errgroup.WithContext(ctx)
	page.SetContext(ctx)
	page.SetOut(p.out)
	group.Go(func() error { return page.RunE(page, nil) })
	group.Go(func() error { p.keepTime(ctx); return nil })
	return group.Wait()
}

// exampleTarget returns an argument for capmgr explain.
func (p *playgroundSession) exampleTarget() string {
	target := "TYPE/NAME"
	for _, o := range p.state().Objects {
		if rc, is := o.(*rayv1.RayCluster); is && rc.Namespace == "default" && len(rc.OwnerReferences) == 0 {
			target = "raycluster/" + rc.Name
		}
	}
	return target
}

// keepTime applies the files and advances the clock once per second. It continues after an error, because the next edit may fix it.
func (p *playgroundSession) keepTime(ctx context.Context) {
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	for reported := ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
		}
		limited, cancel := context.WithTimeout(ctx, time.Second/2) // A large cluster gets a slower clock instead of a stalled page.
		err := errors.Join(p.reload(), p.advance(limited, time.Duration(p.speed)*time.Second))
		cancel()
		if err != nil && err.Error() != reported {
			fmt.Fprintln(p.out, err)
		}
		reported = fmt.Sprint(err)
	}
}

func (p *playgroundSession) advance(ctx context.Context, d time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.cluster.Advance(ctx, d)
	p.ledger.Store(p.cluster.Ledger())
	return err
}

func (p *playgroundSession) state() *simulate.ClusterSnapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cluster.Snapshot()
}

// reload applies the files if they have changed.
func (p *playgroundSession) reload() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	files, err := p.readFiles()
	if err == nil && !maps.Equal(files, p.files) {
		p.invalid = p.apply(files)
		p.files = files
	}
	if err := cmp.Or(err, p.invalid); err != nil {
		return fmt.Errorf("the files of the playground are not applied: %w", err)
	}
	return nil
}

func (p *playgroundSession) apply(files map[string]string) error {
	loaded, err := config.Decode([]byte(files[p.configPath()]))
	if err != nil {
		return fmt.Errorf("configuration %s is invalid:\n%w", p.configPath(), err)
	}
	var all []runtime.Object
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if path == p.configPath() {
			continue
		}
		objects, leftOut, err := playgroundObjects(files[path])
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if len(leftOut) > 0 && files[path] != p.files[path] {
			fmt.Fprintf(p.out, "%s: not simulated: %s\n", path, strings.Join(leftOut, ", "))
		}
		all = append(all, objects...)
	}
	changes, err := p.cluster.Sync(loaded, all)
	if p.files != nil && len(changes) > 0 {
		fmt.Fprintf(p.out, "%s  %s\n", p.cluster.Now().UTC().Format("15:04"), strings.Join(changes, ", "))
	}
	return err
}
