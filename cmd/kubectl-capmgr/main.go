// Command kubectl-capmgr is a kubectl plugin with the commands of capmgr for users. It is much smaller than capmgr.
package main

import "github.com/capmgr/capmgr/pkg/cli"

func main() { cli.Main(cli.NewPlugin()) }
