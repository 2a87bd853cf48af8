package web

import (
	"fmt"
	"net/http"
	"slices"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// Playground describes a simulated cluster. Its overview page suggests things to try.
type Playground struct {
	// Speed is the number of simulated seconds per second.
	Speed int
	// Directory has the files that define the cluster.
	Directory string
	// IsExample is true for the built-in example, which begins with things to try.
	IsExample bool
	// Experiments returns what the user can try. It must not wait for the simulation.
	Experiments func() []Experiment
	// FilesError says why the files are not applied, and is nil if they are. It must not wait for the simulation.
	FilesError func() error
	// Run applies the experiment with the given ID, and returns the path of the page that shows its effect.
	Run func(id string) (page string, err error)
}

// Experiment adds a workload to the files of a playground.
type Experiment struct {
	ID, Title string
	// Effect says what the change does.
	Effect string
	// File is the name of the file that it adds.
	File string
	// Page is the path of the page that shows its effect.
	Page string
	Done bool
}

// filesError returns a part of every page, because any of them may be open while the user edits a file.
func (p *Playground) filesError() part {
	var text string
	if err := p.FilesError(); err != nil {
		text = err.Error()
	}
	return part{"playground-files", section("h-files", text != "",
		div("head", h.H2(h.ID("h-files"), h.Class("bad"), g.Text("Your last change is not applied"))),
		h.Pre(h.Role("alert"), g.Text(text)),
		para("after quiet", g.Text("The cluster keeps running with the earlier files until you correct this.")))}
}

// card introduces the playground. It is hidden in a real cluster, where p is nil.
func (p *Playground) card() element {
	if p == nil {
		return section("h-playground", false)
	}
	clock := fmt.Sprintf("Its clock runs at %d times real time.", p.Speed)
	if p.Speed == 0 {
		clock = "Its clock is stopped."
	}
	experiments := p.Experiments()
	isOver := p.IsExample && !slices.ContainsFunc(experiments, func(e Experiment) bool { return !e.Done })
	title := "Playground"
	if len(experiments) > 0 {
		title = "Things to try"
	}
	card := section("h-playground", true,
		div("head", h.H2(h.ID("h-playground"), g.Text(title)),
			span("small quiet", g.Text("This cluster is simulated, and buys nothing. "+clock+" To change it, edit the files in "),
				h.Code(g.Text(p.Directory)))),
		g.If(len(experiments) > 0, h.Ol(h.Class("experiments"), g.Map(experiments, p.experiment))),
		g.If(isOver, para("after small", g.Text("No suggestion is left. To start again, stop the playground with Ctrl-C and run the same "+
			"command again. To undo all changes as well, first delete the directory "), h.Code(g.Text(p.Directory)))))
	card.class += " playground"
	return card
}

func (p *Playground) experiment(e Experiment) g.Node {
	action := h.Form(h.Method("post"), h.Action(overview.ExperimentsPath+e.ID),
		h.Button(h.Title("This adds "+e.File), g.If(p.FilesError() != nil, h.Disabled()), g.Text("Try it")))
	if e.Done {
		action = moreLink(e.Page, "Watch")
	}
	return h.Li(h.Div(h.H3(g.Text(e.Title)), para("small quiet", g.Text(e.Effect))), action)
}

func (s *Server) serveExperiment(w http.ResponseWriter, r *http.Request) {
	page, err := s.Playground.Run(r.PathValue("id"))
	if err != nil {
		s.fail(w, r, fmt.Errorf("%w: %w", ErrInvalid, err))
		return
	}
	http.Redirect(w, r, page, http.StatusSeeOther)
}
