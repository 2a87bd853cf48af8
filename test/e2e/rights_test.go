package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestRights checks the section "Who sees what" in docs/admin/security.md. Each user tries every page and command, and must
// not be shown any name, price or command that the API server would refuse them.
func TestRights(t *testing.T) {
	inParallel(t)
	s := newTeamsEnv(t)
	users := map[string]*teamUser{}
	for name, roles := range map[string][]string{
		"root": {"cluster-admin"}, "admin": {"blue/admin", "use-blue"}, "editor": {"blue/edit", "use-blue"},
		"viewer": {"blue/view"}, "stranger": nil, "other-team": {"red/edit", "use-red"},
		"node-viewer": {"blue/view", "list-nodes"}, "queue-viewer": {"blue/view", "list-queues"},
		"operator": {"capmgr-view-cluster"},
	} {
		users[name] = s.newUser(t, name, roles...)
	}
	for name, command := range map[string]string{"vision-sweep": "=gpu=2", "vision-help": hostileGroup + "=2"} {
		eventually(t, time.Minute, "advice for "+name, func(ctx context.Context) (bool, string, error) {
			_, page, err := users["root"].request(ctx, http.MethodGet, "/ui/workloads/blue/raycluster/"+name)
			return strings.Contains(page, command), page, err
		})
	}
	paths := slices.Sorted(maps.Keys(users["root"].crawl(t)))
	for name, u := range users {
		t.Run(name, func(t *testing.T) { u.checkRights(t, paths) })
	}
	t.Run("no token", func(t *testing.T) { s.checkWithoutToken(t, paths) })
	t.Run("what a team is told", users["editor"].checkOwnView)
	t.Run("--as", func(t *testing.T) {
		got, _ := users["root"].capmgr(t, "status", "--manager-address="+s.ui,
			"--as=system:serviceaccount:users:viewer")
		if !strings.Contains(got, "vision-") || strings.Contains(got, "acme-") {
			t.Errorf("an administrator as a viewer gets %s", got)
		}
		got, status := users["viewer"].capmgr(t, "status", "--manager-address="+s.ui,
			"--as=system:serviceaccount:users:root")
		if status != 255 {
			t.Errorf("a viewer as an administrator gets %s", got)
		}
	})
	t.Run("quota", users["editor"].checkQuota)

	s.remove(t, &rbacv1.ClusterRoleBinding{ObjectMeta: objectMeta("", "queue-viewer")})
	t.Run("fifty users", s.checkCrowd)
	eventually(t, 30*time.Second, "the access to end", func(ctx context.Context) (bool, string, error) {
		status, _, err := users["queue-viewer"].request(ctx, http.MethodGet, "/ui/queues/red-q")
		return status == http.StatusNotFound, http.StatusText(status), err
	})
}

// secrets returns confidential words, and whether the user may see each of them. That depends on what the API server
// lets the user list.
func (u *teamUser) secrets(t *testing.T) map[string]bool {
	var bluePods, redPods corev1.PodList
	blue, red := u.lists(t, &bluePods, "blue"), u.lists(t, &redPods, "red")
	nodes, queues := u.lists(t, &corev1.NodeList{}, ""), u.lists(t, &queuev2.QueueList{}, "")
	words := map[string]bool{
		"vision-": blue, "blue-q": blue || queues, "blue-pool": blue || nodes,
		"acme-": red, "red-q": red || queues, "red-pool": red || nodes, "fleet": blue || red || queues,
		"$21.33": red || nodes, "$77.77": red || nodes && queues, // the cost and the budget of red
		"$22.34": nodes, "22336000": nodes, // the cost of the cluster
	}
	all := &corev1.NodeList{}
	if err := u.env.Client.List(t.Context(), all); err != nil {
		t.Fatal(err)
	}
	for _, n := range all.Items {
		runsThere := func(p corev1.Pod) bool { return p.Spec.NodeName == n.Name }
		words[n.Name] = nodes || slices.ContainsFunc(slices.Concat(bluePods.Items, redPods.Items), runsThere)
	}
	return words
}

// checkRights checks what one user can see. paths lists all existing pages.
func (u *teamUser) checkRights(t *testing.T, paths []string) {
	read := u.crawl(t)
	u.runOfferedCommands(t, read)
	for _, path := range paths {
		for _, path := range []string{path, strings.Replace(path, "/ui/", "/ui/events/", 1)} {
			var status int
			status, read[path] = u.get(t, path)
			if status != http.StatusOK && status != http.StatusNotFound {
				t.Errorf("%s: got status %d", path, status)
			}
		}
	}
	read["status"], _ = u.capmgr(t, "status", "--manager-address="+u.env.ui)
	read["status -o json"], _ = u.capmgr(t, "status", "-o", "json", "--manager-address="+u.env.ui)
	read["usage"], _ = u.capmgr(t, "usage", "--by", "workload", "-o", "json", "--manager-address="+u.env.ui)
	for name, namespace := range map[string]string{
		"vision-sweep": "blue", "vision-picky": "blue", "acme-layoffs": "red",
	} {
		printed, _ := u.capmgr(t, "explain", "-v", "-n", namespace, "raycluster/"+name)
		read["explain "+name] = strings.ReplaceAll(printed, name, "") // an error repeats what was asked for
	}
	read["objects"] = u.objects(t, "blue") + u.objects(t, "red")
	for _, p := range []*corev1.Pod{
		podWithClass("blue", "own-queue", "blue-q", ""), podWithClass("blue", "other-queue", "red-q", ""),
		podWithClass("red", "other-namespace", "common", ""),
		podWithClass("blue", "evicts", "common", v1alpha1.PriorityClassBuildPreemptible),
		podWithClass("blue", "other-class", "blue-q", v1alpha1.PriorityClassInference),
	} {
		read["plan -f "+p.Name] = strings.ReplaceAll(u.plan(t, p), p.Labels[v1alpha1.QueueLabel], "")
	}

	for word, allowed := range u.secrets(t) {
		found := false
		for where, text := range read {
			at := strings.Index(text, word)
			found = found || at >= 0
			if at >= 0 && !allowed {
				t.Errorf("%s has %q: %s", where, word, text[max(0, at-150):min(len(text), at+80)])
			}
		}
		if allowed && !found && word != "fleet" { // A team sees the word "fleet" only while that limit blocks its workloads.
			t.Errorf("%q is nowhere, although the user may read it", word)
		}
	}
}

var (
	pageLink       = regexp.MustCompile(`<a [^>]*href="(/ui/[^"#]*)"`)
	offeredCommand = regexp.MustCompile(`<div class="cmd"><code>((?:kubectl|capmgr) [^<]*)</code>`)
)

// crawl follows all links, none of which may lead to a refusal. It returns the pages by path.
func (u *teamUser) crawl(t *testing.T) map[string]string {
	pages := map[string]string{}
	for next := []string{"/ui/", "/ui/activity/", "/ui/workloads/?q=-"}; len(next) > 0; next = next[1:] {
		if pages[next[0]] != "" {
			continue
		}
		status, page := u.get(t, next[0])
		if status != http.StatusOK {
			t.Errorf("a link leads to %s, with status %d", next[0], status)
		}
		pages[next[0]] = page
		for _, link := range pageLink.FindAllStringSubmatch(page, -1) {
			next = append(next, link[1])
		}
	}
	return pages
}

// runOfferedCommands pastes the commands that the pages offer into a shell. All of them must succeed without any side
// effects.
func (u *teamUser) runOfferedCommands(t *testing.T, pages map[string]string) {
	const dryRun = `kubectl() {
		case " $* " in
		*" get "* | *" describe "*) command kubectl "$@" ;;
		*" patch "* | *" annotate "* | *" label "*) command kubectl "$@" --dry-run=server ;;
		*) echo "this command may stop work"; return 1 ;;
		esac
	}; `
	commands, dir := map[string]bool{}, t.TempDir()
	for _, page := range pages {
		for _, match := range offeredCommand.FindAllStringSubmatch(page, -1) {
			commands[html.UnescapeString(match[1])] = true
		}
	}
	for command := range commands {
		shell := exec.CommandContext(t.Context(), "sh", "-c", dryRun+command)
		shell.Dir, shell.Env = dir, append(u.env.AdminEnvironment(), "KUBECONFIG="+u.kubeconfig)
		out, err := shell.CombinedOutput()
		if files, _ := os.ReadDir(dir); err != nil || len(files) > 0 {
			t.Errorf("%s: %v, created %v: %s", command, err, files, out)
		}
	}
}

// objects returns whatever the user can read of the data that capmgr writes into a namespace.
func (u *teamUser) objects(t *testing.T, namespace string) string {
	lists := []client.ObjectList{
		&corev1.EventList{}, &corev1.PodList{}, &rayv1.RayClusterList{}, &v1alpha1.CapacityRequestList{}}
	isRefused := func(l client.ObjectList) bool { return !u.lists(t, l, namespace) }
	text, err := json.Marshal(slices.DeleteFunc(lists, isRefused))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// plan runs plan -f, which has to refuse a pod exactly if the API server does.
func (u *teamUser) plan(t *testing.T, p *corev1.Pod) string {
	text, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "pod.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	printed, status := u.capmgr(t, "plan", "-f", file, "--manager-address="+u.env.ui)
	if err := u.api.Create(t.Context(), p.DeepCopy(), client.DryRunAll); (err != nil) != (status == 255) {
		t.Errorf("pod %s: the API server answers %v, and plan -f: %s", p.Name, err, printed)
	}
	return printed
}

func (s *teamsEnv) checkWithoutToken(t *testing.T, paths []string) {
	u := &teamUser{env: s, browser: browserWith(t, "")}
	methods := map[string]string{"/ui/overview.json": http.MethodGet, "/ui/trial": http.MethodPost}
	// The pages link to the downloads only once the ledger has an entry.
	for _, path := range slices.Concat(paths, []string{"/ui/spending/queues.csv"}) {
		methods[path] = http.MethodGet
		if !strings.Contains(path, ".csv") { // A download has no stream of updates.
			methods[strings.Replace(path, "/ui/", "/ui/events/", 1)] = http.MethodGet
		}
	}
	for path, method := range methods {
		if status, body, err := u.request(t.Context(), method, path); status != http.StatusUnauthorized {
			t.Errorf("%s: got status %d, %v: %s", path, status, err, body)
		}
	}
}

// checkOwnView checks that a member of team blue still learns why their work waits, and what they can do.
func (u *teamUser) checkOwnView(t *testing.T) {
	explained, _ := u.capmgr(t, "explain", "-v", "-n", "blue", "raycluster/vision-sweep")
	status, _ := u.capmgr(t, "status", "--manager-address="+u.env.ui)
	usage, _ := u.capmgr(t, "usage", "--manager-address="+u.env.ui)
	snapshot, _ := u.capmgr(t, "snapshot", "--config", u.env.ConfigPath())
	trial := u.plan(t, podWithClass("blue", "evicts", "common", v1alpha1.PriorityClassBuildPreemptible))
	_, queue := u.get(t, "/ui/queues/blue-q")
	_, workload := u.get(t, "/ui/workloads/blue/raycluster/vision-sweep")
	t.Log(status, explained, trial)
	for _, c := range []struct{ text, want string }{
		{explained, "3 GPUs for a workload of another namespace"},
		{u.objects(t, "blue"), "Evicted 1 pod for a workload of another namespace"},
		{trial, "Stops a workload of another namespace"},
		{status, "the workloads of 1 namespace"}, {status, "--clusterrole=capmgr-view-cluster"},
		{queue, "$1.01"}, {workload, "Hidden from you"}, {snapshot, "read the whole cluster"},
		{usage, "You see only the costs of your namespaces"},
	} {
		if !strings.Contains(strings.Join(strings.Fields(c.text), " "), c.want) {
			t.Errorf("%q is not in:\n%s", c.want, c.text)
		}
	}
}

func (u *teamUser) checkQuota(t *testing.T) {
	quota := &corev1.ResourceQuota{ObjectMeta: objectMeta("blue", "no-pods")}
	quota.Spec.Hard = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("0")}
	u.env.create(t, quota)
	// The controller for quotas does the same; without a status, the API server ignores a quota.
	status := []byte(`{"status": {"hard": {"pods": "0"}, "used": {"pods": "10"}}}`)
	err := u.env.Client.Status().Patch(t.Context(), quota, client.RawPatch(types.MergePatchType, status))
	if err != nil {
		t.Fatal(err)
	}
	pod := podWithClass("blue", "one-more", "blue-q", "")
	eventually(t, 20*time.Second, "the quota to take effect", func(ctx context.Context) (bool, string, error) {
		return u.api.Create(ctx, pod.DeepCopy(), client.DryRunAll) != nil, "pods are accepted", nil
	})
	if printed := u.plan(t, pod); !strings.Contains(printed, "ResourceQuota blue/no-pods") {
		t.Errorf("got %s", printed)
	}
}

// checkCrowd counts the access reviews for users who open the page at once, in a cluster with many namespaces.
func (s *teamsEnv) checkCrowd(t *testing.T) {
	const people, namespaces, reviewsEach = 50, 30, 8
	var crowd []*teamUser
	for k := range people {
		crowd = append(crowd, s.newUser(t, fmt.Sprint("user-", k), "blue/view"))
	}
	for k := range namespaces {
		s.create(t, &corev1.Namespace{ObjectMeta: objectMeta("", fmt.Sprint("team-", k))})
		s.create(t, newPod(fmt.Sprint("team-", k), "large", "common", "3"))
	}
	want := fmt.Sprintf("the workloads of %d namespaces", namespaces+1)
	eventually(t, time.Minute, "all namespaces", func(ctx context.Context) (bool, string, error) {
		_, page, err := crowd[people-1].request(ctx, http.MethodGet, "/ui/")
		return strings.Contains(page, want) && strings.Contains(page, "vision-"), page, err
	})
	before := s.countReviews(t)
	var opened sync.WaitGroup
	for _, u := range crowd {
		opened.Go(func() {
			if _, page, err := u.request(t.Context(), http.MethodGet, "/ui/"); !strings.Contains(page, want) {
				t.Errorf("got %v: %s", err, page)
			}
		})
	}
	opened.Wait()
	reviews := s.countReviews(t) - before
	t.Logf("%d reviews for %d users", reviews, people)
	if reviews < people || reviews > people*reviewsEach {
		t.Errorf("want 1 to %d for each", reviewsEach)
	}
}

func (s *teamsEnv) countReviews(t *testing.T) int {
	entries, err := s.audit()
	if err != nil {
		t.Fatal(err)
	}
	return len(slices.DeleteFunc(entries, func(e auditEntry) bool { return e.resource() != "subjectaccessreviews" }))
}
