package admin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/playground"
	"github.com/capmgr/capmgr/test/docs"
)

// TestMain runs capmgr itself if this program is started with its name, as TestDocumentedCommands does.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "capmgr" {
		cli.Main(NewCommand())
		return
	}
	cli.SilenceLibraries() // Otherwise the first command would set the logger while earlier tests may still log.
	os.Exit(m.Run())
}

// TestDocumentedCommands runs the commands of the documentation that need no cluster. config.yaml is that of
// deploy/eks.
func TestDocumentedCommands(t *testing.T) {
	dir := t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(dir, "capmgr")); err != nil {
		t.Fatal(err)
	}
	config, err := os.ReadFile("../../../deploy/eks/config.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "config.yaml"), config, 0o600); err != nil {
		t.Fatal(err)
	}
	pages, err := docs.CommandsAt("../../..", docs.Offline)
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages with commands: %v", len(pages), err)
	}
	for _, commands := range pages {
		for _, c := range commands {
			if err := c.Run(t.Context(), dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestSpotForOneTeam tries the configuration in docs/admin/teams.md.
func TestSpotForOneTeam(t *testing.T) {
	page, err := os.ReadFile("../../../docs/admin/teams.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(page), "## Let one team use Spot instances")
	_, recipe, _ = strings.Cut(recipe, "```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	p := startPlayground(t, playground.Options{})
	p.write("config.yaml", recipe)
	for name, flags := range map[string]string{"nlp": " --max-hourly-cost 20", "robotics": " --max-hourly-cost 10", "speech": ""} {
		p.write(name+".yaml", prints(t, "create queue --dry-run=client --gpus 4 "+name+flags))
	}
	p.pass(10 * time.Minute)
	for _, queue := range []string{"nlp", "robotics", "speech"} {
		file := filepath.Join(t.TempDir(), "job.yaml")
		if err := os.WriteFile(file, []byte(job("new", queue, "4", "1h")), 0o600); err != nil {
			t.Fatal(err)
		}
		if out := prints(t, "plan --playground -f "+file, "g5-xlarge"); strings.Contains(out, "g5-xlarge-spot") != (queue == "nlp") {
			t.Errorf("queue %s: got\n%s", queue, out)
		}
	}
}
