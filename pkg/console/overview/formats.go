package overview

import (
	"fmt"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Clock formats a time in UTC, as briefly as possible without being ambiguous. A time on another day gets the weekday unless it
// is only a few hours away, and a time that is six or more days away is shown as a date.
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

// Since prints how long something has lasted, or "now" if it has just begun.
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
		return Thousands(int(d/time.Second)) + " s"
	case d < time.Hour:
		return Thousands(minutes) + " min"
	case d < 10*time.Hour && minutes%60 > 0:
		return Thousands(hours) + " h " + Thousands(minutes%60) + " min"
	case d < 3*day:
		return Thousands(hours) + " h"
	}
	return Thousands(int(d/day)) + " days"
}

// english prints numbers with a comma between thousands.
var english = message.NewPrinter(language.English)

// Thousands prints a number with separators, as in "3,150". It rounds to a whole number.
func Thousands[N ~int | ~int64 | ~float64](n N) string { return english.Sprintf("%.0f", float64(n)) }

// Count prints a number as Thousands does, followed by a noun in the singular or plural, as in "1 GPU-hour" or "3,150 jobs".
func Count[N ~int | ~int64 | ~float64](n N, noun string) string {
	number := Thousands(n)
	if number == "1" {
		return "1 " + noun
	}
	return number + " " + noun + "s"
}

// Sum prints an amount of money, as in "$22.69" or "$4,918". It leaves out the cents from $100 upward. All pages use it for sums,
// and Hourly for prices.
func Sum(d snapshot.Dollars) string {
	const dollar, halfCent = 1_000_000, 5_000
	if d+halfCent < 100*dollar {
		return Hourly(d)
	}
	return "$" + Thousands(float64(d)/dollar)
}

// Hourly prints a price per hour, rounded to cents, as in "$4,918.06".
func Hourly(d snapshot.Dollars) string {
	cents := (int64(d) + 5_000) / 10_000
	return fmt.Sprintf("$%s.%02d", Thousands(cents/100), cents%100)
}
