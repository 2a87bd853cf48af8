// Package usage turns the ledger into what one user may see of it: the report of `capmgr usage`, a trace of the jobs in
// that report, and the spending of the current month on the web page. See docs/admin/spending.md.
//
// Teams cannot read the ledger's ConfigMaps, so the manager makes the reports and removes what their readers may not see.
package usage
