package architecture

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestGoInstall installs capmgr and its kubectl plugin as a user without a checkout would. go install is stricter than
// go build. For example, it refuses a go.mod with replace directives.
func TestGoInstall(t *testing.T) {
	if os.Getenv("CAPMGR_GO_INSTALL") == "" {
		t.Skip("requires minutes to compile: run make test-first-day")
	}
	dir := t.TempDir()
	run := func(env []string, name string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), env...)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
		return strings.TrimSpace(string(out))
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}

	// Commit the current files to another repository.
	repository := filepath.Join(dir, "capmgr.git")
	run(nil, "git", "init", "--quiet", "--bare", repository)
	git := []string{
		"GIT_DIR=" + repository, "GIT_WORK_TREE=" + root, "GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com",
		"GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com",
	}
	run(git, "git", "-C", root, "add", "--all", ".")
	run(git, "git", "commit", "--quiet", "--message=test")
	commit := run(git, "git", "rev-parse", "HEAD")

	// Use a separate module cache that is filled from the usual one, so that nothing of this version is left behind.
	proxies := run(nil, "go", "env", "GOPROXY")
	downloads := filepath.Join(run(nil, "go", "env", "GOMODCACHE"), "cache", "download")
	const module = "github.com/capmgr/capmgr"
	run([]string{
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf",
		"GIT_CONFIG_VALUE_0=https://" + module,
		"GOPRIVATE=" + module, "GOPROXY=file://" + downloads + "," + proxies, "GOSUMDB=off", "GOWORK=off",
		"GOMODCACHE=" + filepath.Join(dir, "modules"), "GOBIN=" + dir, "CGO_ENABLED=0",
		"GOFLAGS=-modcacherw -trimpath " + os.Getenv("GOFLAGS"),
	}, "go", "install", "-ldflags=-s -w", module+"/cmd/capmgr@"+commit, module+"/cmd/kubectl-capmgr@"+commit)
	for _, program := range []string{"capmgr", "kubectl-capmgr"} {
		if out := run(nil, filepath.Join(dir, program), "version"); !strings.Contains(out, commit[:12]) {
			t.Errorf("the version of %s has not commit %s:\n%s", program, commit[:12], out)
		}
	}
}
