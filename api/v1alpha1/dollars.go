package v1alpha1

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/capmgr/capmgr/api/internal/decode"
)

// Dollars is an amount of US dollars, or a price in dollars per hour, stored in millionths of a dollar. Unlike a
// float64, it is exact, so a sum of prices does not depend on their order.
//
// In YAML and JSON, it is a string or a number with at most six decimals, such as "12.50".
type Dollars int64

const (
	// MicroDollar is the unit of Dollars.
	MicroDollar Dollars = 1
	// Dollar is one dollar.
	Dollar = 1_000_000 * MicroDollar
	// MaxDollars is the largest amount that ParseDollars accepts. It keeps sums from overflowing.
	MaxDollars = 1_000_000 * Dollar
)

const dollarDecimals = 6

// ParseDollars parses an amount such as "12" or "12.50". Signs, exponents, separators and currency signs are errors.
func ParseDollars(s string) (Dollars, error) {
	switch {
	case s == "":
		return 0, errors.New(`must not be empty; use an amount such as "12.50"`)
	case strings.HasPrefix(s, "-"):
		return 0, fmt.Errorf(`must not be negative; got %q`, s)
	case strings.Contains(s, "$"):
		return 0, fmt.Errorf(`must not have a dollar sign; got %q`, s)
	case decode.CommaAdvice(s) != "":
		return 0, fmt.Errorf(`must not have a comma; got %q; %s`, s, decode.CommaAdvice(s))
	}
	whole, fraction, point := strings.Cut(s, ".")
	if !isDigits(whole) || point && !isDigits(fraction) {
		return 0, fmt.Errorf(`must be a decimal number such as "12.50"; got %q`, s)
	}
	if len(fraction) > dollarDecimals {
		return 0, fmt.Errorf(`must have at most six decimals; got %q`, s)
	}
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n > int64(MaxDollars/Dollar) {
		return 0, fmt.Errorf(`must be at most %d; got %q`, int64(MaxDollars/Dollar), s)
	}
	micros, _ := strconv.ParseInt(fraction+strings.Repeat("0", dollarDecimals-len(fraction)), 10, 64)
	amount := Dollars(n)*Dollar + Dollars(micros)
	if amount > MaxDollars {
		return 0, fmt.Errorf(`must be at most %d; got %q`, int64(MaxDollars/Dollar), s)
	}
	return amount, nil
}

func isDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// Micros returns the amount in millionths of a dollar.
func (d Dollars) Micros() int64 { return int64(d) }

// String returns the exact amount with at least two decimals, such as 12.50 or 1.006.
func (d Dollars) String() string {
	sign, micros := "", uint64(d) //nolint:gosec // a negative amount is negated below
	if d < 0 {
		sign, micros = "-", -micros
	}
	s := fmt.Sprintf("%s%d.%06d", sign, micros/uint64(Dollar), micros%uint64(Dollar))
	for strings.HasSuffix(s, "0") && s[len(s)-3] != '.' {
		s = s[:len(s)-1]
	}
	return s
}

// MarshalJSON returns the amount as a string.
func (d Dollars) MarshalJSON() ([]byte, error) { return json.Marshal(d.String()) }

// UnmarshalJSON parses a string or a number. An amount has at most 13 digits, so no precision is lost if a YAML parser
// has converted the number to a float64 on the way.
func (d *Dollars) UnmarshalJSON(data []byte) error {
	if string(data) == "null" {
		return nil
	}
	var s string
	if err := json.Unmarshal(data, &s); err != nil {
		s = string(data)
	}
	amount, err := ParseDollars(s)
	if err != nil {
		return err
	}
	*d = amount
	return nil
}
