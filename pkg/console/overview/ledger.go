package overview

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// findDamagedLedger reports damaged data in the ledger. Only operators see the problem, because nobody else can repair it.
func (f *finder) findDamagedLedger() {
	if len(f.DamagedLedger) == 0 {
		return
	}
	names := strings.Join(f.DamagedLedger[:min(len(f.DamagedLedger), maxNames)], ", ")
	if more := len(f.DamagedLedger) - maxNames; more > 0 {
		names += " and " + plan.Count(more, "other")
	}
	f.add("ledger", finding{
		Class: Broken,
		Cause: forOperators("The ledger contains damaged data"),
		Effect: forOperators("Some spending may be missing from reports and monthly budgets. The damaged data is in the %s %s",
			verb(len(f.DamagedLedger), "ConfigMap", "ConfigMaps"), names),
		Help: forOperators("Save the data if you want to examine it, and then delete the damaged ConfigMaps. " +
			"The capmgr log says what is wrong with them"),
		Command: suggestToOperators("kubectl get configmaps --all-namespaces -l app.kubernetes.io/component=capmgr-ledger"),
	})
}
