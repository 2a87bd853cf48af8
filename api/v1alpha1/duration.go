package v1alpha1

import (
	"time"

	"github.com/capmgr/capmgr/api/internal/decode"
)

// ParseDuration parses a duration as users write it in annotations, flags and the configuration. It accepts everything that
// time.ParseDuration does, and also days, as in "2d", "1.5d" or "1d12h". A day is always 24 hours.
func ParseDuration(text string) (time.Duration, error) { return decode.Duration(text) }
