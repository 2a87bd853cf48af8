// Command capmgr is a gang scheduler and GPU node autoscaler for Ray on Kubernetes. If it is installed under the name
// kubectl-capmgr, it works as a kubectl plugin.
package main

import (
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/admin"
)

func main() { cli.Main(admin.NewCommand()) }
