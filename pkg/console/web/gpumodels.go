package web

import (
	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

var modelColumn = textColumn("Model", "wide quiet", workload.ModelText)

// modelsCard shows what some queues use of the GPU models that any queue names.
func modelsCard(queues []overview.Queue) element {
	type row = overview.ModelRow
	rows := overview.ModelRows(queues)
	return section("h-models", len(rows) > 0,
		heading("h-models", "GPU models", note("These GPUs also count in the totals")),
		table("", rows,
			textColumn("Model", "", func(r row) string { return r.Model }),
			column[row]{"Queue", "name", func(r row) g.Node { return linkTo("queues", r.Queue) }},
			textColumn("Used", "num", func(r row) string { return gpus(r.Used) }),
			textColumn("Quota", "num", func(r row) string { return amount(r.Quota) }),
			textColumn("Limit", "num", func(r row) string { return amount(r.Limit) }),
			textColumn("", "wide quiet", row.Remark)))
}

// modelFigure shows the GPU model of a workload or a node, unless it is unknown.
func modelFigure(model string) g.Node {
	return g.If(model != "", figure("GPU model", g.Text(model), ""))
}
