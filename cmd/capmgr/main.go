// Command capmgr is a gang scheduler and GPU node autoscaler for Ray on Kubernetes. Installed as kubectl-capmgr, it is
// a kubectl plugin.
package main

import (
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/admin"
)

func main() { cli.Main(admin.NewCommand()) }
