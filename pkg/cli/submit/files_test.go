package submit

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func (p printed) archive(t *testing.T) *zip.Reader {
	t.Helper()
	archive, err := zip.NewReader(bytes.NewReader(p.secret.Data[codeKey]), int64(len(p.secret.Data[codeKey])))
	must(t, err)
	return archive
}

// expectShipped checks the names of the files in the Secret, and returns their content.
func expectShipped(t *testing.T, p printed, want ...string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, f := range p.archive(t).File {
		in, err := f.Open()
		must(t, err)
		content, err := io.ReadAll(in)
		must(t, err)
		files[strings.TrimPrefix(f.Name, topDirectory)] = string(content)
	}
	if got := slices.Sorted(maps.Keys(files)); !slices.Equal(got, want) {
		t.Errorf("shipped %q, want %q", got, want)
	}
	return files
}

func runGit(t *testing.T, dir string, args ...string) {
	t.Helper()
	_, err := git(t.Context(), dir, args...)
	must(t, err)
}

func TestHiddenAndIgnoredFilesStayAtHome(t *testing.T) {
	for _, inRepository := range []bool{false, true} {
		enterProject(t, map[string]string{
			"train.py": "print()", "lib/my model é.py": "", "keep.log": "",
			".gitignore": "\ufeff*.log\r\n!keep.log\r\n/data/\r\n", "run.log": "", "data/rows.csv": "", "lib/.gitignore": "key.pem", "lib/key.pem": "",
			".env": "", "lib/.aws/credentials": "", "lib/__pycache__/model.pyc": "",
		})
		if inRepository {
			runGit(t, ".", "init")
			runGit(t, ".", "add", ".env", "train.py")
		}
		p := dryRun(t, "python", "train.py", "data/rows.csv")
		if files := expectShipped(t, p, "keep.log", "lib/my model é.py", "train.py"); files["train.py"] != "print()" {
			t.Errorf("train.py arrives as %q", files["train.py"])
		}
		expectText(t, p.messages, "Shipping 3 files (7 bytes)", "keep.log, lib/my model é.py, train.py", "names data/rows.csv, which is not shipped")
	}
}

func TestRulesOfTheWholeRepositoryCount(t *testing.T) {
	enterProject(t, map[string]string{
		".gitignore": "*.key", "outside.py": "",
		"app/train.py": "", "app/a.key": "", "app/tracked.key": "", "app/deleted.py": "", "app/notes.mine": "",
		"app/vendor/lib.py": "", "app/vendor/.gitignore": "build", "app/vendor/build/lib.so": "",
	})
	must(t, os.Mkdir(filepath.Join(os.Getenv("HOME"), "git"), 0o700))
	must(t, os.WriteFile(filepath.Join(os.Getenv("HOME"), "git", "ignore"), []byte("*.mine"), 0o600))
	runGit(t, ".", "init")
	runGit(t, "app/vendor", "init")
	runGit(t, ".", "add", "--force", "app/tracked.key", "app/deleted.py")
	must(t, os.Remove("app/deleted.py"))
	t.Chdir("app")
	expectShipped(t, dryRun(t, "python", "train.py"), "tracked.key", "train.py", "vendor/lib.py")
}

func TestLinksRevealNothing(t *testing.T) {
	enterProject(t, map[string]string{
		"private/key": "", "app/.env": "", "app/.gitignore": "*.pem", "app/lib/a.py": "a", "app/lib/b.pem": "", "app/moved/key": "",
	})
	outside, err := filepath.Abs("private")
	must(t, err)
	t.Chdir("app")
	runGit(t, ".", "init")
	runGit(t, ".", "add", "moved/key")
	must(t, os.RemoveAll("moved"))
	for link, target := range map[string]string{
		"alias.py": "lib/a.py", "shared": "lib", "moved": outside, "up": "../private/key", "settings": ".env", "cert": "lib/b.pem",
		"broken": "missing", "loop": "loop", "self": ".",
	} {
		must(t, os.Symlink(target, link))
	}
	p := dryRun(t, "python", "alias.py")
	if files := expectShipped(t, p, "alias.py", "lib/a.py", "shared/a.py"); files["alias.py"] != "a" {
		t.Errorf("the link arrives as %q", files["alias.py"])
	}
	expectText(t, p.messages, "links stay at home", "broken, cert, loop, moved, moved/key, self, settings, up")
}

func TestExclude(t *testing.T) {
	enterProject(t, map[string]string{"train.py": "", "a/rows.csv": "", "a/b/c.py": "", "b/c.py": "", "notes/index.txt": ""})
	expectShipped(t, dryRun(t, "--exclude", "*.csv", "--exclude", "./notes/", "--exclude", "a/b", "python"), "b/c.py", "train.py")

	// A program that is in the image starts in the working directory of the image.
	if p := dryRun(t, "--exclude", "*", "python"); p.job.Spec.RuntimeEnvYAML != "" || len(p.secret.Data) > 0 {
		t.Errorf("without files, the job has the runtime environment %q and the data %q", p.job.Spec.RuntimeEnvYAML, p.secret.Data)
	}
}

func TestExcludePatterns(t *testing.T) {
	all := []string{"data/a.csv", "data/x/y/b.csv", "data/x/y/c.py", "lib/data/d.csv"}
	enterProject(t, map[string]string{all[0]: "", all[1]: "", all[2]: "", all[3]: ""})
	dir, err := filepath.EvalSymlinks(".")
	must(t, err)
	dir, err = filepath.Abs(dir)
	must(t, err)
	for pattern, want := range map[string][]string{
		"/data": all[3:], "./data/": all[3:], "data/**": all[3:], filepath.Join(dir, "data"): all[3:],
		"data/**/*.csv": all[2:], "**/data/*.csv": all[1:3], "**/*.csv": all[2:3], "**/y": {all[0], all[3]}, "x/y": all,
	} {
		t.Run(pattern, func(t *testing.T) { expectShipped(t, dryRun(t, "--exclude", pattern, "python"), want...) })
	}
}

func TestScriptThatIsNotShippedGetsAWarning(t *testing.T) {
	enterProject(t, map[string]string{"train.py": ""})
	absolute, err := filepath.Abs("train.py")
	must(t, err)
	for command, want := range map[string]string{
		"python trian.py":               "trian.py is not in the current directory",
		"./run":                         "./run is not in the current directory",
		"python " + absolute:            "write train.py instead",
		"python /opt/app/train.py":      "must be in the image",
		"/usr/bin/python ./train.py":    "",
		"python train.py --save new.py": "",
		"python -m train":               "",
		"--exclude * python main.py":    "",
	} {
		messages := dryRun(t, strings.Fields(command)...).messages
		if expectText(t, messages, want); want == "" && strings.Contains(messages, "the script") {
			t.Errorf("%s: got a warning:\n%s", command, messages)
		}
	}
}

func TestScriptsStayExecutable(t *testing.T) {
	enterProject(t, map[string]string{"run.sh": ""})
	must(t, os.Chmod("run.sh", 0o700))
	if mode := dryRun(t, "./run.sh").archive(t).File[0].Mode(); mode != fs.FileMode(0o744) {
		t.Errorf("the script has the mode %s", mode)
	}
}

func TestRequirementsAreShippedWhereverTheyAre(t *testing.T) {
	enterProject(t, map[string]string{"all.txt": "numpy", "app/my deps/gpu.txt": "-r base.txt", "app/my deps/base.txt": "", "app/.gitignore": "gpu.txt"})
	t.Chdir("app")
	for typed, want := range map[string][2]string{"../all.txt": {".requirements.txt", "numpy"}, "my deps/gpu.txt": {"my deps/.requirements.txt", "-r base.txt"}} {
		p := dryRun(t, "--requirements", typed, "python")
		if files := expectShipped(t, p, want[0], "my deps/base.txt"); files[want[0]] != want[1] {
			t.Errorf("%s arrives as %q", typed, files[want[0]])
		}
		expectText(t, string(p.secret.Data[requirementsKey]), "-r '${RAY_RUNTIME_ENV_CREATE_WORKING_DIR}/"+want[0]+"'")
	}
}

func TestHomeDirectoryIsRefused(t *testing.T) {
	enterProject(t, map[string]string{"users/me/train.py": ""})
	top, err := os.Getwd()
	must(t, err)
	must(t, os.Symlink("users/me", "link"))
	t.Setenv("HOME", filepath.Join(top, "link"))
	for _, dir := range []string{"users/me", "link", "users"} {
		t.Chdir(filepath.Join(top, dir))
		if _, err := tryDryRun(t, "python", "train.py"); err == nil || !strings.Contains(err.Error(), "your home directory") {
			t.Errorf("in %s: got the error %v", dir, err)
		}
		expectText(t, dryRun(t, "--exclude", "*", "python").messages, "Shipping no files")
	}
}

func TestWhatDoesNotFitIsRefused(t *testing.T) {
	noise := make([]byte, 1000<<10)
	rand.NewChaCha8([32]byte{}).Read(noise)
	enterProject(t, map[string]string{"train.py": "x", "weights.bin": string(noise), "table.txt": strings.Repeat("compressible\n", 200_000)})
	if size := len(dryRun(t, "python").secret.Data[codeKey]); size > corev1.MaxSecretSize {
		t.Errorf("the archive has %d bytes", size)
	}
	_, err := tryDryRun(t, "--env", "LARGE="+strings.Repeat("x", 30<<10), "python")
	if err == nil {
		t.Fatal("the code and the variable were accepted, although they do not fit together")
	}
	expectText(t, err.Error(), "only 1.0 MiB", "table.txt (2.5 MiB), weights.bin (1000.0 KiB), train.py (1 byte)", "--exclude", "bucket", "image")
}

func TestManySmallFilesAreRefusedByTheirDirectory(t *testing.T) {
	files := map[string]string{"train.py": "print()"}
	for k := range 2500 {
		files[fmt.Sprintf("labels/%0200d", k)] = "1"
	}
	enterProject(t, files)
	_, err := tryDryRun(t, "python")
	if err == nil {
		t.Fatal("the files were accepted")
	}
	expectText(t, err.Error(), "with their names", "labels/ with 2500 files")
}
