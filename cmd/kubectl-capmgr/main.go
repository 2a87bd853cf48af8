// Command kubectl-capmgr is a kubectl plugin with the commands of capmgr for users. It is much smaller than capmgr.
package main

import "github.com/capmgr/capmgr/pkg/cli"

// version is set by the release script.
var version string

func main() { cli.Main(cli.NewPlugin(version)) }
