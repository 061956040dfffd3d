package netfile

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/holiman/uint256"
)

const (
	// maxAmountBits bounds every amount: the protocol's integers have at most 16
	// bytes.
	maxAmountBits = 128
	// maxAmountDigits is the length of 2^128-1.
	maxAmountDigits = 39
)

// Amount is a whole number below 2^128, in token units or, for gas prices, in attodollars. Its text form has only
// decimal digits.
type Amount uint256.Int

// String returns the decimal digits.
func (a Amount) String() string {
	n := uint256.Int(a)
	return n.Dec()
}

// MarshalText returns the decimal digits.
func (a Amount) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText parses decimal digits, ignoring surrounding white space.
func (a *Amount) UnmarshalText(text []byte) error {
	s := strings.TrimSpace(string(text))
	if !isDigits(s) {
		return fmt.Errorf("%q is not an amount: expected decimal digits without a sign, point or exponent", s)
	}
	n, err := parseUnits(s)
	if err != nil {
		return fmt.Errorf("amount %s %w", s, err)
	}
	*a = Amount(n)
	return nil
}

// FormatAmount formats token units as an exact decimal number. It keeps at least two decimal places, or all of them if
// the asset has fewer, and drops other trailing zeros. 10500000 units at 6 decimals are "10.50".
func FormatAmount(units uint256.Int, decimals uint8) string {
	digits := units.Dec()
	places := int(decimals)
	if missing := places + 1 - len(digits); missing > 0 {
		digits = strings.Repeat("0", missing) + digits
	}
	point := len(digits) - places
	whole, fraction := digits[:point], digits[point:]
	for len(fraction) > 2 && fraction[len(fraction)-1] == '0' {
		fraction = fraction[:len(fraction)-1]
	}
	if fraction == "" {
		return whole
	}
	return whole + "." + fraction
}

// ParseAmount parses a decimal amount and returns token units. It accepts "10", "10.50" and ".5", and also "0,50",
// "1,000.00" and "1.000,00". It never rounds: more decimal places than the asset has are an error. So is "1,000", which
// means a thousand in some countries and one in others.
func ParseAmount(text string, decimals uint8) (uint256.Int, error) {
	text = strings.TrimSpace(text)
	whole, fraction, ok := splitAmount(text)
	if !ok {
		return uint256.Int{}, fmt.Errorf("%q is not an amount: write it like 10 or 10.50", text)
	}
	if thousands, grouped := ungroup(text, ","); grouped && len(fraction) == groupDigits {
		return uint256.Int{}, fmt.Errorf("amount %s means %s in some countries and %s.%s in others: write it without the comma", text, thousands, whole, fraction)
	}
	fraction = strings.TrimRight(fraction, "0")
	if len(fraction) > int(decimals) {
		return uint256.Int{}, fmt.Errorf("amount %s has %d decimal places, but the asset has only %d: round it", text, len(fraction), decimals)
	}
	units, err := parseUnits(strings.TrimLeft(whole+fraction+strings.Repeat("0", int(decimals)-len(fraction)), "0"))
	if err != nil {
		return uint256.Int{}, fmt.Errorf("amount %s %w", text, err)
	}
	return units, nil
}

// AsThousands returns the whole number that an amount such as "2.500" means where the point separates thousands.
// [ParseAmount] reads that point as the decimal separator. ambiguous is false for all other amounts.
func AsThousands(text string) (whole string, ambiguous bool) {
	if text = strings.TrimSpace(text); strings.Count(text, ".") != 1 {
		return "", false
	}
	return ungroup(text, ".")
}

const (
	// groupMarks are the accepted digit group separators: comma, point, three kinds of space and two apostrophes.
	groupMarks  = ",. \u00a0\u202f'’"
	groupDigits = 3
)

// splitAmount returns the digits before and after the decimal separator. That is the last comma or point, unless the
// same character occurs more than once.
func splitAmount(text string) (whole, fraction string, ok bool) {
	whole = text
	if last := strings.LastIndexAny(text, ",."); last >= 0 && strings.Count(text, text[last:last+1]) == 1 {
		whole, fraction = text[:last], text[last+1:]
	}
	if at := strings.IndexAny(whole, groupMarks); at >= 0 {
		_, size := utf8.DecodeRuneInString(whole[at:])
		if whole, ok = ungroup(whole, whole[at:at+size]); !ok {
			return "", "", false
		}
	}
	return whole, fraction, isDigits(whole + fraction)
}

// ungroup removes the group separator mark from a whole number. ok is false if text is not correctly grouped.
func ungroup(text, mark string) (digits string, ok bool) {
	groups := strings.Split(text, mark)
	for i, g := range groups {
		if !isDigits(g) || len(g) > groupDigits || i > 0 && len(g) < groupDigits {
			return "", false
		}
	}
	if len(groups) == 1 || groups[0][0] == '0' {
		return "", false
	}
	return strings.Join(groups, ""), true
}

// isDigits reports whether s is one or more ASCII digits.
func isDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// parseUnits parses decimal digits; an empty string is zero. The caller prefixes its error with the amount.
func parseUnits(digits string) (uint256.Int, error) {
	var n uint256.Int
	if digits == "" {
		return n, nil
	}
	if len(digits) > maxAmountDigits || n.SetFromDecimal(digits) != nil || n.BitLen() > maxAmountBits {
		return uint256.Int{}, fmt.Errorf("is too large: must be below 2^%d units", maxAmountBits)
	}
	return n, nil
}
