package ui

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"k8s.io/apimachinery/pkg/util/wait"
)

const (
	firstButton  = ".experiments button"
	budgetButton = `.experiments [action$="budget"] button`
)

// startPlayground runs the example at some speed, lets the tab open it, and returns the address of the overview.
func startPlayground(t *testing.T, p tab, speed int) string {
	t.Helper()
	program, err := filepath.Abs("../../_output/bin/capmgr")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "playground", "--no-browser", fmt.Sprint("--speed=", speed))
	cmd.Dir, cmd.Stderr = t.TempDir(), os.Stderr
	cmd.Env = append(os.Environ(), "HOME="+cmd.Dir, "XDG_CACHE_HOME="+cmd.Dir)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address := regexp.MustCompile(`http://\S+`).FindString(lines.Text()); address != "" {
			p.show(t, address, desktop) // The browser gets its cookie here.
			overview, _, _ := strings.Cut(address, "?")
			return overview
		}
	}
	t.Fatal("the playground has ended without printing an address")
	return ""
}

// TestPlaygroundScreens also takes the pictures of the documentation, whose names begin with "ui-".
func TestPlaygroundScreens(t *testing.T) {
	p := openTab(t)
	url := startPlayground(t, p, 0)
	sharp := screen{width: 1280, height: 900, scale: 1.5, colorScheme: "light"}
	p.show(t, url, sharp)
	p.click(t, budgetButton)
	p.await(t, "the first suggestion", `document.querySelector(".changes li")?.innerText.includes("$15.37")`)
	p.picture(t, "ui-workload", "#workload-changes")
	const showsBackground = `document.getElementById("workload-answer").innerText.includes("cannot preempt")`
	if evaluate[bool](t, p, showsBackground) {
		t.Error("the background of the status is shown before anybody has asked for it")
	}
	p.execute(t, `document.querySelector(".background summary").click()`)
	p.await(t, "the background", showsBackground)
	p.picture(t, "background", "#workload-changes")
	p.show(t, url, sharp)
	p.click(t, firstButton)
	for name, path := range map[string]string{
		"overview": "", "workloads": "workloads/", "finished": "workloads/?state=finished", "queues": "queues/", "queue": "queues/research",
		"spending": "spending/", "nodes": "nodes/", "node-group": "node-groups/g5-xlarge", "activity": "activity/",
		"waiting": "workloads/default/raycluster/tune", "running": "workloads/default/raycluster/train",
		"period": "spending/?period=30d", "search": "workloads/?q=tr", "booting": "workloads/default/rayjob/finetune",
	} {
		p.checkScreens(t, "playground-"+name, url+path)
	}
}

// click activates the element that a selector finds, and waits until the next page has loaded.
func (p tab) click(t *testing.T, selector string) {
	t.Helper()
	p.loadBy(t, fmt.Sprintf(`document.querySelector(%q).click()`, selector))
}

// loadBy runs a script that leads to another page, and waits until that page has loaded.
func (p tab) loadBy(t *testing.T, script string) {
	t.Helper()
	p.execute(t, `window.isOld = true; `+script)
	p.awaitNextPage(t)
}

// awaitNextPage waits until a page has loaded that is not marked with window.isOld.
func (p tab) awaitNextPage(t *testing.T) {
	t.Helper()
	hasLoaded := func(ctx context.Context) (bool, error) {
		// The evaluation fails if the old page goes away during it.
		loaded, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`!window.isOld && document.readyState === "complete"`))
		return err == nil && loaded, nil
	}
	if err := wait.PollUntilContextTimeout(p.ctx, 10*time.Millisecond, timeout, true, hasLoaded); err != nil {
		t.Fatalf("wait for the next page: %v", err)
	}
}

func TestFilterAndSort(t *testing.T) {
	p := openTab(t)
	url := startPlayground(t, p, 0)
	p.click(t, budgetButton)
	p.show(t, url+"workloads/", desktop)
	expect := func(names string) {
		t.Helper()
		p.await(t, "the rows "+names, fmt.Sprintf(`[...document.querySelectorAll("td.name")].map(c => c.innerText).join(" ") === %q`, names))
	}
	p.loadBy(t, `(s => { s.value = "research"; s.dispatchEvent(new Event("change", {bubbles: true})) })(document.querySelector("select"))`)
	expect("tune train")
	p.click(t, `th a[href*="sort=gpus"]`)
	expect("train tune")
	p.click(t, `th a.sorted`)
	expect("tune train")
	p.click(t, `.tabs a[href*="running"]`)
	expect("train")
}
