package docs

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	root  = "../.."
	index = "docs/README.md"
)

func readPages(t *testing.T) map[string]*Page {
	t.Helper()
	list, err := ReadPages(root)
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string]*Page{}
	for _, p := range list {
		pages[p.Path] = p
	}
	if pages[index] == nil {
		t.Fatalf("there is no %s", index)
	}
	return pages
}

// resolve returns the path and the anchor of a link to this repository; ok is false for other links.
func (p *Page) resolve(l Link) (target, anchor string, ok bool) {
	if strings.Contains(l.Target, "://") {
		return "", "", false
	}
	file, anchor, _ := strings.Cut(l.Target, "#")
	if file == "" {
		return p.Path, anchor, true
	}
	return path.Join(path.Dir(p.Path), file), anchor, true
}

func TestLinks(t *testing.T) {
	pages := readPages(t)
	for _, p := range pages {
		for _, l := range p.Links {
			target, anchor, ok := p.resolve(l)
			if !ok {
				continue
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s:%d: %s does not exist", p.Path, l.Line, l.Target)
			} else if anchor != "" && (pages[target] == nil || !pages[target].Anchors[anchor]) {
				t.Errorf("%s:%d: %s has no heading #%s", p.Path, l.Line, target, anchor)
			}
		}
	}
}

// TestPagesAreReachable follows the links from the index.
func TestPagesAreReachable(t *testing.T) {
	pages := readPages(t)
	seen := map[string]bool{index: true}
	for queue := []string{index}; len(queue) > 0; queue = queue[1:] {
		p := pages[queue[0]]
		for _, l := range p.Links {
			if target, _, ok := p.resolve(l); ok && pages[target] != nil && !seen[target] {
				seen[target] = true
				queue = append(queue, target)
			}
		}
	}
	for name := range pages {
		if !seen[name] {
			t.Errorf("no links lead from %s to %s", index, name)
		}
	}
}

// TestMentionedPages checks the names of pages in code, manifests and scripts.
func TestMentionedPages(t *testing.T) {
	mention := regexp.MustCompile(`\b(?:docs|deploy)/[a-zA-Z0-9_/-]+\.md\b`)
	found := 0
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if name != root && (strings.HasPrefix(entry.Name(), ".") ||
				entry.Name() == "_output" || entry.Name() == "shared") {
				return filepath.SkipDir
			}
			return nil
		}
		if !slices.Contains([]string{".go", ".yaml", ".sh", ".tf", ".tpl", ".txt", ""}, filepath.Ext(name)) ||
			!entry.Type().IsRegular() {
			return nil
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		for _, page := range mention.FindAllString(string(text), -1) {
			found++
			if _, err := os.Stat(filepath.Join(root, page)); errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s mentions %s, which does not exist", strings.TrimPrefix(name, root+"/"), page)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if found == 0 {
		t.Error("no page is mentioned: the pattern is wrong")
	}
}
