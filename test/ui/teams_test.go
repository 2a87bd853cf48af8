package ui

import (
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/test/framework/stack"
)

// memberManifests create a user who may use Ray and list pods in the namespace blue, and nothing else.
const memberManifests = `# YAML
{apiVersion: v1, kind: Namespace, metadata: {name: blue}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: member, namespace: blue}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: member, namespace: blue}
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list]}
- {apiGroups: [ray.io], resources: [rayclusters], verbs: [get, list, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: member, namespace: blue}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: member}
subjects: [{kind: ServiceAccount, name: member, namespace: blue}]
`

// sharedCluster is a control plane on which an administrator and a member of a team have each opened the page.
type sharedCluster struct {
	*stack.Stack
	tab

	manager       *stack.Manager
	address       string
	admin, member account
}

// account has the kubeconfig of a user, and the address of their overview.
type account struct{ kubeconfig, page string }

// TestSharedCluster covers what the playground cannot show. Each step builds on the ones before it.
func TestSharedCluster(t *testing.T) {
	c := &sharedCluster{tab: openTab(t)}
	ctrl.SetLogger(logr.Discard())
	c.Stack = startStack(t)
	c.manager, c.address = startManager(t, c.Stack, "first", "")
	if err := c.ApplyText(t.Context(), memberManifests); err != nil {
		t.Fatal(err)
	}
	kubeconfig, err := c.ServiceAccountKubeconfig(t.Context(), "blue", "member")
	if err != nil {
		t.Fatal(err)
	}
	c.admin, c.member = c.logIn(t, c.Kubeconfig), c.logIn(t, kubeconfig)

	c.createCluster(t, "default", "secret", "team-a", 4)
	c.show(t, c.admin.page, desktop)
	c.awaitText(t, "#activity", "Started secret on 4 GPUs")
	c.createCluster(t, "blue", "evaluate", "team-a", 6)

	_ = t.Run("limited viewer", c.checkLimitedViewer) &&
		t.Run("suggested commands", c.checkSuggestedCommands) &&
		t.Run("ledger after a restart", c.checkLedgerAfterRestart)
}

func (c *sharedCluster) checkLimitedViewer(t *testing.T) {
	c.show(t, c.member.page, desktop)
	c.awaitText(t, "#problems", "Queue team-a uses 4 GPUs and is limited to 8 GPUs")
	c.awaitText(t, "#problems", "Only an administrator can see the command")
	c.picture(t, "member", "main")

	nodes, err := c.Kubectl(t.Context(), nil, "get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{
		"", "workloads/", "workloads/?q=e", "workloads/blue/raycluster/evaluate", "queues/", "queues/team-a", "activity/",
		"spending/", "spending/?period=30d",
	} {
		c.show(t, c.member.page+path, desktop)
		c.awaitText(t, "#hidden", "Hidden from you")
		html := evaluate[string](t, c.tab, `document.documentElement.outerHTML`)
		for _, name := range append(strings.Fields(nodes), "secret", "team-b", "/ui/nodes/") {
			if strings.Contains(html, name) {
				t.Errorf("%q shows %s", path, name)
			}
		}
	}
	for _, path := range []string{"workloads/default/raycluster/secret", "queues/team-b", "nodes/"} {
		c.show(t, c.member.page+path, desktop)
		c.awaitText(t, "h1", "Not found")
	}
}

func (c *sharedCluster) checkSuggestedCommands(t *testing.T) {
	c.show(t, c.member.page+"workloads/blue/raycluster/evaluate", desktop)
	c.runSuggestion(t, c.member, ".changes li", "Begin with")
	c.awaitText(t, "h1", "Running")

	const problem = "large exceeds the limit of queue team-b"
	c.createCluster(t, "default", "large", "team-b", 5)
	c.show(t, c.admin.page, desktop)
	c.runSuggestion(t, c.admin, ".problems li", problem)
	c.await(t, "the problem to end", fmt.Sprintf(`!document.body.innerText.includes(%q)`, problem))
}

// The workload is deleted before the restart, so the second manager can know it only from the stored ledger.
func (c *sharedCluster) checkLedgerAfterRestart(t *testing.T) {
	c.show(t, c.admin.page+"workloads/default/raycluster/secret", desktop)
	if _, err := c.Kubectl(t.Context(), nil, "delete", "raycluster", "secret", "--cascade=foreground"); err != nil {
		t.Fatal(err)
	}
	c.await(t, "the workload to be gone", `(text => text.includes("is gone") || text.includes("It was deleted"))(document.body.innerText)`)
	if err := c.manager.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	startManager(t, c.Stack, "second", c.address)

	c.show(t, c.admin.page+"workloads/?q=secret", desktop)
	c.awaitText(t, "#finished-list", "Deleted")
	c.click(t, "#finished-list td.name a")
	c.awaitText(t, "#workload-answer", "It was deleted")
	c.awaitText(t, "#workload-title", "Total cost")

	c.show(t, c.admin.page+"spending/?period=30d", desktop)
	c.execute(t, `fetch(document.querySelector('#spending-wasters a[href*=".csv"]').href).then(r => r.text()).then(text => window.file = text); 0`)
	c.await(t, "the download", `!!window.file`)
	lines, err := csv.NewReader(strings.NewReader(evaluate[string](t, c.tab, `window.file`))).ReadAll()
	if err != nil || !slices.ContainsFunc(lines, func(line []string) bool { return slices.Contains(line, "secret") }) {
		t.Errorf("the file lacks the workload: %v\n%q", err, lines)
	}
}

func (c *sharedCluster) logIn(t *testing.T, kubeconfig string) account {
	t.Helper()
	withKey := servePage(t, c.Stack, c.address, kubeconfig)
	c.show(t, withKey, desktop) // The browser gets its cookie here.
	page, _, _ := strings.Cut(withKey, "?")
	return account{kubeconfig, page}
}

func (c *sharedCluster) createCluster(t *testing.T, namespace, name, queue string, workers int) {
	t.Helper()
	example, err := os.ReadFile(filepath.Join(c.Root, "deploy", "kind", "raycluster.yaml"))
	if err == nil {
		err = c.ApplyText(t.Context(), strings.NewReplacer("name: train", "name: "+name+"\n  namespace: "+namespace,
			"team-a", queue, "eplicas: 4", fmt.Sprint("eplicas: ", workers)).Replace(string(example)))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (p tab) awaitText(t *testing.T, selector, text string) {
	t.Helper()
	p.await(t, text, fmt.Sprintf(`!!document.querySelector(%q)?.innerText.includes(%q)`, selector, text))
}

// runSuggestion waits for an item with some text, and runs its command in a shell as a user would after pasting it.
func (c *sharedCluster) runSuggestion(t *testing.T, as account, items, text string) {
	t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll(%q)].find(item => item.innerText.includes(%q))?.querySelector(".cmd code")?.textContent`,
		items, text)
	c.await(t, "a command for "+text, `!!(window.command = `+find+`)`)
	command := evaluate[string](t, c.tab, `window.command`)
	if !strings.HasPrefix(command, "kubectl ") {
		t.Fatalf("the page suggests %q", command)
	}
	shell := exec.CommandContext(t.Context(), "sh", "-c", command)
	shell.Env = append(c.AdminEnvironment(), "KUBECONFIG="+as.kubeconfig, "HOME="+t.TempDir())
	if out, err := shell.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	t.Log(command)
}
