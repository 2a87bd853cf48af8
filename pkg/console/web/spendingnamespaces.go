package web

import (
	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
)

// fewNamespaces is how many namespaces are listed until the viewer asks for all of them.
const fewNamespaces = 10

// namespaces lists what each of the viewer's namespaces has spent. This is the only breakdown in a cluster that does not use queues yet.
func (v spendingView) namespaces() element {
	type row = ledger.Row
	rows, showAll := v.Namespaces, ""
	if len(rows) > fewNamespaces && !v.showsAll {
		rows, showAll = rows[:fewNamespaces], "Show all namespaces"
	}
	scale := int64(1)
	for _, r := range rows {
		scale = max(scale, int64(r.Usage.Total().Cost))
	}
	return section("h-namespaces", len(rows) > 0, heading("h-namespaces", "Spending by namespace", v.links(usage.NamespaceSheet, showAll)),
		table("", rows,
			column[row]{"Namespace", "name", func(r row) g.Node {
				if r.Namespace == "" {
					return quiet("no namespace")
				}
				return g.Text(r.Namespace)
			}},
			column[row]{"", "gauge wide", func(r row) g.Node { return bar{scale: scale, solid: int64(r.Usage.Total().Cost)}.picture(place{}) }},
			textColumn("GPU-hours", "num", func(r row) string { return overview.Thousands(r.Usage.Total().GPUHours()) }),
			textColumn("Idle GPU-hours", "num wide", func(r row) string {
				if usage.AmountsOf(r.Usage).IsIdleUnknown() {
					return usage.Unknown
				}
				return overview.Thousands(r.Usage.Parts[ledger.Idle].GPUHours())
			}),
			column[row]{"Spent", "num", func(r row) g.Node { return spent(r.Usage) }},
			textColumn("Wasted", "num", func(r row) string { return wastedPercent(r.Usage) })))
}
