package manager

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
)

func TestPricePollerOutlastsAHangingKarpenter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, published := time.Now(), make(chan cloud.Prices, 10)
		p := &pricePoller{publish: func(prices cloud.Prices) { published <- prices }}
		p.read = func(ctx context.Context) (cloud.Prices, error) {
			if time.Now().Equal(began) {
				<-ctx.Done()
			}
			return cloud.Prices{ReadAt: time.Now()}, ctx.Err()
		}
		go p.run(t.Context())
		time.Sleep(priceTimeout + priceRetry/2)
		if len(published) > 0 || *p.problem.Load() == "" {
			t.Error("the failure has replaced the prices, or is not reported")
		}
		time.Sleep(priceRetry)
		if len(published) != 1 || *p.problem.Load() != "" {
			t.Errorf("the poller has not recovered: %s", *p.problem.Load())
		}
	})
}
