package web

import (
	"fmt"
	"hash/fnv"
	"io"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// view is what one page shows.
type view interface {
	title() string
	parts(f frame) []part
}

// element is an HTML element that has not been rendered yet, so it can still be given an ID and more classes.
type element struct {
	name, class string
	children    g.Group
}

// half lets a section share its row with another one on a wide screen.
func (e element) half() element {
	e.class += " half"
	return e
}

// part is an element that the browser replaces when it changes.
type part struct {
	id string
	element
}

// Render writes the element with its ID.
func (p part) Render(w io.Writer) error {
	return g.El(p.name, h.ID(p.id), h.Class(p.class), p.children).Render(w)
}

// frame holds what all pages have in common.
type frame struct {
	Cluster string
	// Path is the address of the page below /ui/.
	Path   string
	Time   time.Time
	Hidden overview.Hidden
	// ObservesOnly is true if Spending is the only page.
	ObservesOnly bool
	// IsStatic is true for a page that gets no updates.
	IsStatic bool
	// Playground is nil in a real cluster.
	Playground *Playground
	Page       view
}

// rendered is a part as HTML.
type rendered struct{ id, html string }

func (p part) rendered() rendered { return rendered{p.id, htmlOf(p)} }

func htmlOf(n g.Node) string {
	var out strings.Builder
	_ = n.Render(&out) // Only the writer could fail, and a strings.Builder never does.
	return visible(out.String())
}

// visible replaces control characters with escape sequences. Browsers obey the characters that change the direction of text, so
// a single one in a user's text could reverse the sentence around it.
func visible(text string) string {
	isControl := func(r rune) bool {
		return unicode.IsControl(r) && r != '\n' && r != '\t' || r > unicode.MaxASCII && unicode.Is(unicode.Bidi_Control, r)
	}
	var out strings.Builder
	for k := strings.IndexFunc(text, isControl); k >= 0; k = strings.IndexFunc(text, isControl) {
		r, size := utf8.DecodeRuneInString(text[k:])
		fmt.Fprintf(&out, `%s\u%04x`, text[:k], r)
		text = text[k+size:]
	}
	return out.String() + text
}

// title returns the text of the browser's tab.
func (f frame) title() string { return visible(f.Page.title()) + " · capmgr" }

// render returns the parts of the main area, and a version that differs whenever one of them does. The time of the cycle would
// not be enough, because a page also changes between cycles, for example when advice has been simulated.
func (f frame) render() (parts []rendered, version string) {
	var all []part
	if f.Playground != nil {
		all = append(all, f.Playground.filesError())
	}
	all = append(all, f.Page.parts(f)...)
	digest := fnv.New64a()
	for _, p := range append(all, f.missing(), f.hidden()) {
		r := p.rendered()
		parts = append(parts, r)
		_, _ = io.WriteString(digest, r.html) // A hash never fails.
	}
	return parts, fmt.Sprintf("%d-%x", f.Time.UnixNano(), digest.Sum64())
}

// document returns the whole page.
func (f frame) document() g.Node {
	parts, version := f.render()
	return h.Doctype(h.HTML(h.Lang("en"),
		h.Head(
			h.Meta(h.Charset("utf-8")),
			h.Meta(h.Name("viewport"), h.Content("width=device-width, initial-scale=1")),
			h.TitleEl(g.Text(f.title())),
			h.Link(h.Rel("icon"), h.Href("/ui/assets/icon.svg")),
			h.Link(h.Rel("stylesheet"), h.Href("/ui/assets/style.css")),
			g.If(!f.IsStatic, h.Script(h.Src("/ui/assets/live.js"), h.Defer()))),
		h.Body(h.Data("page", f.Path),
			h.A(h.Class("skip"), h.Href("#main"), g.Text("Skip to the content")),
			f.header(version),
			h.Main(h.ID("main"), g.Map(parts, func(r rendered) g.Node { return g.Raw(r.html) })))))
}

const documentation = "https://github.com/capmgr/capmgr/blob/main/docs/README.md"

func (f frame) header(version string) g.Node {
	tab := func(name, path string, current bool) g.Node {
		return h.A(h.Href("/ui/"+path), g.If(current, h.Aria("current", "page")), g.Text(name))
	}
	spending := tab("Spending", "spending/", strings.HasPrefix(f.Path, "spending/"))
	tabs := g.Group{spending}
	if !f.ObservesOnly {
		tabs = g.Group{
			tab("Overview", "", f.Path == "" && !f.IsStatic),
			tab("Workloads", "workloads/", strings.HasPrefix(f.Path, "workloads/")),
			tab("Queues", "queues/", strings.HasPrefix(f.Path, "queues/")),
			spending,
			g.If(!f.Hidden.Nodes, tab("Nodes", "nodes/", strings.HasPrefix(f.Path, "node"))),
		}
	}
	return h.Header(h.Class("top"),
		h.A(h.Class("product"), h.Href("/ui/"), h.Img(h.Src("/ui/assets/icon.svg"), h.Alt("")), g.Text("capmgr"),
			g.If(f.Cluster != "", span("cluster", g.Text(f.Cluster)))),
		h.Nav(h.Aria("label", "Pages"), tabs),
		g.If(!f.ObservesOnly, h.Form(h.Class("find"), h.Role("search"), h.Action("/ui/workloads/"),
			h.Input(h.Type("search"), h.Name("q"), h.Aria("label", "Find a workload, queue or node"), h.Placeholder("Search")))),
		h.A(h.Class("docs"), h.Href(documentation), h.Target("_blank"), h.Rel("noreferrer"), g.Text("Docs")),
		g.If(!f.IsStatic, f.live(version)))
}

// hidden returns the note that says what the viewer may not see.
func (f frame) hidden() part {
	sentence, grant := f.Hidden.Sentence(), f.Hidden.Grant()
	return part{"hidden", element{"section", "small quiet", g.Group{h.Aria("label", "What is hidden"),
		g.If(sentence == "", g.Attr("hidden")), g.If(sentence != "", h.P(g.Text(sentence+"."))),
		g.If(grant != "", h.P(g.Text("An administrator can show you nodes and queues: "), h.Code(g.Text(grant))))}}}
}

// live returns the indicator that shows the time of the cycle. It also carries the version of the page.
func (f frame) live(version string) part {
	at := f.Time.UTC().Format(time.TimeOnly)
	return part{"live", element{"span", "live small quiet", g.Group{
		h.Role("status"), h.Data("time", at), h.Data("version", version),
		g.Text("Live, " + at + " UTC")}}}
}
