// Package docs reads the Markdown pages of this repository. Its tests check the links and run the commands that need no
// cluster. The tests in test/e2e and test/kind run the other commands.
package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"unicode"
)

// Page is a Markdown file.
type Page struct {
	Path     string // Path is relative to the root of the repository, and uses slashes.
	Headings []string
	Anchors  map[string]bool // Anchors has the anchors that GitHub gives to the headings.
	Links    []Link
	Blocks   []Block
}

// Link is a link or picture in the text of a page.
type Link struct {
	Line   int
	Target string
}

// Block is a fenced code block.
type Block struct {
	Line     int    // Line is the number of the first line of code.
	Section  string // Section is the heading above the block.
	Language string
	Text     string
	Follows  bool // Follows is true if the block comes directly after another block.
}

// ReadPages returns all pages in the directory root, except for those in hidden directories and build outputs.
func ReadPages(root string) ([]*Page, error) {
	var pages []*Page
	files := os.DirFS(root)
	err := fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if file != "." && entry.IsDir() && (strings.HasPrefix(name, ".") || name == "_output" || name == "shared") {
			return fs.SkipDir
		}
		if entry.IsDir() || path.Ext(name) != ".md" {
			return nil
		}
		text, err := fs.ReadFile(files, file)
		pages = append(pages, parse(file, string(text)))
		return err
	})
	if err == nil && len(pages) == 0 {
		err = fmt.Errorf("%s has no Markdown files", root)
	}
	return pages, err
}

var (
	fence      = regexp.MustCompile("^( *)```(.*)$")
	comment    = regexp.MustCompile(`(?s)<!--.*?-->`)
	link       = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	inlineCode = regexp.MustCompile("`[^`]*`")
	linkText   = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
)

func parse(path, text string) *Page {
	// Remove comments, but keep their line breaks so that line numbers stay correct.
	text = comment.ReplaceAllStringFunc(text, func(c string) string {
		return strings.Repeat("\n", strings.Count(c, "\n"))
	})
	p := &Page{Path: path, Anchors: map[string]bool{}}
	var open *Block
	indent, section, last := "", "", 0 // last is the last line that is not empty and outside of blocks
	for k, line := range strings.Split(text, "\n") {
		if m := fence.FindStringSubmatch(line); m != nil {
			if open != nil {
				p.Blocks, open = append(p.Blocks, *open), nil
				continue
			}
			indent = m[1]
			open = &Block{
				Line:     k + 2,
				Section:  section,
				Language: m[2],
				Follows:  len(p.Blocks) > 0 && last < p.Blocks[len(p.Blocks)-1].Line,
			}
			continue
		}
		if open != nil {
			open.Text += strings.TrimPrefix(line, indent) + "\n"
			continue
		}
		if strings.TrimSpace(line) != "" {
			last = k + 1
		}
		if level, title, ok := strings.Cut(line, " "); ok && level != "" && strings.Trim(level, "#") == "" {
			section = title
			p.Headings = append(p.Headings, title)
			p.addAnchor(title)
		}
		for _, m := range link.FindAllStringSubmatch(inlineCode.ReplaceAllString(line, "code"), -1) {
			p.Links = append(p.Links, Link{k + 1, m[1]})
		}
	}
	return p
}

// addAnchor adds the anchor that GitHub gives to a heading: lower case, hyphens for spaces, and no punctuation.
// Repeated ones get a number.
func (p *Page) addAnchor(title string) {
	title = linkText.ReplaceAllString(title, "$1")
	name := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
	unique := name
	for n := 1; p.Anchors[unique]; n++ {
		unique = fmt.Sprintf("%s-%d", name, n)
	}
	p.Anchors[unique] = true
}
