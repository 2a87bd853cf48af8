package decode

import (
	"fmt"
	"regexp"
	"time"
)

// withDays splits a duration into its sign, its days and the rest.
var withDays = regexp.MustCompile(`^([+-]?)([0-9.]+)d([0-9.].*)?$`)

// maxPart limits both the days and the rest of a duration to 100 years, so that their sum cannot overflow.
const maxPart = 36500 * 24 * time.Hour

// Duration is like time.ParseDuration, but also accepts a leading number of days.
func Duration(text string) (time.Duration, error) {
	m := withDays.FindStringSubmatch(text)
	if m == nil {
		return time.ParseDuration(text)
	}
	sign, days, rest := m[1], m[2], m[3]
	daysAsHours, err := time.ParseDuration(sign + days + "h")
	var more time.Duration
	if err == nil && rest != "" {
		more, err = time.ParseDuration(sign + rest)
	}
	if err != nil || daysAsHours.Abs() > maxPart/24 || more.Abs() > maxPart {
		return 0, fmt.Errorf("invalid duration %q", text)
	}
	return 24*daysAsHours + more, nil
}
