package overview

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Clock prints a time in UTC as one reads it now: the time of today, or with the day of the week, or the date.
func Clock(at, now time.Time) string {
	at, now = at.UTC(), now.UTC()
	switch distance := now.Sub(at).Abs(); {
	case at.YearDay() == now.YearDay() && at.Year() == now.Year(), distance < 6*time.Hour:
		return at.Format("15:04")
	case distance < 6*24*time.Hour:
		return at.Format("Mon 15:04")
	}
	return at.Format("Jan 2")
}

// Since prints how long something lasts, "now" if it has just begun.
func Since(at, now time.Time) string {
	if d := now.Sub(at); d >= 10*time.Second {
		return Duration(d)
	}
	return "now"
}

// Duration prints how long something lasts, in at most two units: "31 min", "1 h 14 min", "33 h".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	minutes, hours := int(d/time.Minute), int(d/time.Hour)
	switch {
	case d < time.Minute:
		return count(int(d/time.Second)) + " s"
	case d < time.Hour:
		return count(minutes) + " min"
	case d < 10*time.Hour && minutes%60 > 0:
		return count(hours) + " h " + count(minutes%60) + " min"
	case d < 3*day:
		return count(hours) + " h"
	}
	return count(int(d/day)) + " days"
}

// count prints a number with separators: "3,150".
func count(n int) string { return Thousands(int64(n)) }

// Thousands prints a number with separators: "3,150".
func Thousands(n int64) string {
	digits := []byte{}
	for k, rest := 0, max(n, -n); k == 0 || rest > 0; k, rest = k+1, rest/10 {
		if k > 0 && k%3 == 0 {
			digits = append(digits, ',')
		}
		digits = append(digits, byte('0'+rest%10)) //nolint:gosec // a digit
	}
	if n < 0 {
		digits = append(digits, '-')
	}
	for i, j := 0, len(digits)-1; i < j; i, j = i+1, j-1 {
		digits[i], digits[j] = digits[j], digits[i]
	}
	return string(digits)
}

// Hourly prints a price per hour in cents: "$4,918.06".
func Hourly(d snapshot.Dollars) string {
	cents := (int64(d) + 5_000) / 10_000
	return "$" + Thousands(cents/100) + "." + string([]byte{byte('0' + cents%100/10), byte('0' + cents%10)}) //nolint:gosec // digits
}
