package scaling

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// This file has the back-offs for providers with snapshot.ProviderTraits.RefusalMemory.

// wastePause is the pause after a partial launch that no work could use. Each such attempt is billed, so attempts become rare. They do
// not stop while the gang waits, because nothing else shows that the cloud has enough again.
var wastePause = backoff.Doubling{First: 2 * capacityPause, Max: time.Hour}

// earliestRetry returns when a launch of the full size is worth repeating with such a provider. It is zero for other providers.
func earliestRetry(f snapshot.LaunchFailure) time.Time {
	if f.Wasted == 0 || f.Launched == f.Kept {
		return f.RememberedUntil
	}
	return latest(f.RememberedUntil, f.Last.Add(wastePause.After(f.Wasted)))
}
