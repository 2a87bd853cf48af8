// Package configurations stops and starts capmgr instead of KAI Scheduler.
package configurations

import (
	"context"
	"net/http"
	"os"

	"github.com/onsi/gomega"
)

func DisableScheduler(context.Context, any) { control("/stop") }

func EnableScheduler(context.Context, any) { control("/start") }

func control(action string) {
	gomega.Expect(http.Post(os.Getenv("CAPMGR_CONTROL")+action, "", nil)).To(gomega.HaveHTTPStatus(http.StatusOK))
}
