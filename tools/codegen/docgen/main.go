// Command docgen generates the parts of the documentation that come from the code: the fields of the configuration and
// the custom resources, the labels and annotations, and the metrics. It also ends each page with a link to the next
// page, in the order of docs/README.md.
//
//	docgen ROOT
//
// Each generated part is enclosed by the lines <!-- generated: NAME --> and <!-- end -->.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: docgen ROOT")
		os.Exit(2)
	}
	if err := generate(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "docgen:", err)
		os.Exit(1)
	}
}

func generate(root string) error {
	configuration, err := readPackage(filepath.Join(root, "api", "v1alpha1"))
	if err != nil {
		return err
	}
	queues, err := readPackage(filepath.Join(root, "api", "queue", "v2"))
	if err != nil {
		return err
	}
	metrics, err := readPackage(filepath.Join(root, "pkg", "metrics"))
	if err != nil {
		return err
	}
	docs := filepath.Join(root, "docs")
	resources := filepath.Join(docs, "resources.md")
	return errors.Join(
		replace(filepath.Join(docs, "configuration.md"), "configuration",
			configuration.fieldTables("CapacityManagerConfiguration", "")),
		replace(resources, "queues", queues.fieldTables("QueueSpec", "queue.spec")),
		replace(resources, "capacityrequests", configuration.fieldTables("CapacityRequestSpec", "capacityrequest.spec")+
			configuration.fieldTables("CapacityRequestStatus", "capacityrequest.status")),
		replace(resources, "gpunodes", configuration.fieldTables("GPUNodeReport", "gpunode")),
		replace(filepath.Join(docs, "labels.md"), "labels", configuration.keyTables()),
		replace(filepath.Join(docs, "metrics.md"), "metrics", metrics.metricsTable()),
		linkPages(docs),
		configuration.writeSchemas(filepath.Join(root, "deploy")),
	)
}

// replace replaces a generated part of a page.
func replace(path, name, with string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->"
	head, rest, found := strings.Cut(string(text), begin)
	_, tail, closed := strings.Cut(rest, end)
	if !found || !closed {
		return fmt.Errorf("%s has no generated part %q", path, name)
	}
	if with == "" {
		return fmt.Errorf("nothing was found in the code for the part %q of %s", name, path)
	}
	return os.WriteFile(path, []byte(head+begin+with+end+tail), 0o644)
}

var item = regexp.MustCompile(`^- \[([^\]]+)\]\(([^)#]+\.md)\)`)

// linkPages adds a link to the next page at the end of each page that docs/README.md lists before its section
// "Reference".
func linkPages(docs string) error {
	index, err := os.ReadFile(filepath.Join(docs, "README.md"))
	if err != nil {
		return err
	}
	story, _, found := strings.Cut(string(index), "\n## Reference\n")
	if !found {
		return errors.New("docs/README.md has no section Reference")
	}
	previous := ""
	for _, line := range strings.Split(story, "\n") {
		m := item.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		page := filepath.Join(docs, m[2])
		if previous != "" {
			target, err := filepath.Rel(filepath.Dir(previous), page)
			if err != nil {
				return err
			}
			if err := endWith(previous, fmt.Sprintf("Next: [%s](%s)\n", m[1], filepath.ToSlash(target))); err != nil {
				return err
			}
		}
		previous = page
	}
	return endWith(previous, "")
}

// endWith replaces the link at the end of a page.
func endWith(path, next string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	if strings.HasPrefix(lines[len(lines)-1], "Next: [") {
		lines = lines[:len(lines)-1]
	}
	page := strings.TrimRight(strings.Join(lines, "\n"), "\n") + "\n"
	if next != "" {
		page += "\n" + next
	}
	return os.WriteFile(path, []byte(page), 0o644)
}
