// Command cmd serves the dashboards of simulated Ray heads until it is stopped. All Ray jobs run until they are
// stopped.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
)

func main() {
	address := flag.String("listen", "127.0.0.1:8265", "address to listen on")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	err := fakedashboard.Serve(ctx, *address)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "fakedashboard:", err)
		os.Exit(1)
	}
}
