package httpkit

import (
	"encoding/hex"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// ParseAddress parses an address. Mixed case must match its EIP-55 checksum. name is used in the error.
func ParseAddress(name, text string) (common.Address, error) {
	var a netfile.Address
	if err := a.UnmarshalText([]byte(text)); err != nil {
		return common.Address{}, BadRequestf("%s: %v", name, err)
	}
	return common.Address(a), nil
}

// ParseHash parses a tx id or another 32-byte hash.
func ParseHash(name, text string) (common.Hash, error) {
	raw, err := ParseHex(name, text)
	if err != nil || len(raw) != common.HashLength {
		return common.Hash{}, BadRequestf("%s %q is not a hash: expected 0x and 64 hex digits", name, text)
	}
	return common.BytesToHash(raw), nil
}

// ParseHex parses 0x-hex of at least one byte, ignoring surrounding white space.
func ParseHex(name, text string) ([]byte, error) {
	digits, ok := strings.CutPrefix(strings.TrimSpace(text), "0x")
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil || len(raw) == 0 {
		return nil, &Error{
			Status: http.StatusBadRequest, Code: string(fastpay.InvalidFormat), Message: name + " is not hex: expected 0x and an even number of hex digits",
		}
	}
	return raw, nil
}

// CheckQuery rejects query parameters that are not listed, are empty or appear more than once.
func CheckQuery(r *http.Request, parameters []string) error {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return BadRequestf("the query cannot be read: %v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch values := query[name]; {
		case !slices.Contains(parameters, name) && len(parameters) == 0:
			return BadRequestf("query parameter %q is unknown: this route takes none", name)
		case !slices.Contains(parameters, name):
			return BadRequestf("query parameter %q is unknown: expected %s", name, strings.Join(parameters, ", "))
		case len(values) > 1:
			return BadRequestf("query parameter %s appears %d times, but may appear only once", name, len(values))
		case values[0] == "":
			return BadRequestf("query parameter %s is empty: give it a value or leave it out", name)
		}
	}
	return nil
}

// ParseNumber parses a query parameter between low and high. It returns fallback if the parameter is missing.
func ParseNumber(r *http.Request, name string, fallback, low, high int) (int, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high {
		return 0, BadRequestf("%s %q must be a number from %d to %d", name, text, low, high)
	}
	return n, nil
}

// ParseUnits parses an amount in token units. If the text is an amount in tokens, the error suggests the units.
func ParseUnits(text string, asset *netfile.Asset) (uint256.Int, error) {
	var amount netfile.Amount
	err := amount.UnmarshalText([]byte(text))
	if err == nil {
		return uint256.Int(amount), nil
	}
	if units, notTokens := netfile.ParseAmount(text, asset.Decimals); notTokens == nil {
		return uint256.Int{}, BadRequestf("amount %q is not a number of token units: for %s %s write %s",
			text, netfile.FormatAmount(units, asset.Decimals), asset.Symbol, units.Dec())
	}
	return uint256.Int{}, BadRequestf("amount: %v", err)
}

// The default and the maximum time that a request waits for a stage.
const (
	defaultWait = 5 * time.Second
	MaxWait     = 30 * time.Second
)

// ParseWait checks that ?wait= is one of words, and returns the duration in ?timeout_ms=. It returns 0 without ?wait=.
func ParseWait(r *http.Request, words ...string) (time.Duration, error) {
	millis, err := ParseNumber(r, "timeout_ms", int(defaultWait.Milliseconds()), 1, int(MaxWait.Milliseconds()))
	name := r.URL.Query().Get("wait")
	if err != nil || name == "" {
		return 0, err
	}
	if !slices.Contains(words, name) {
		return 0, BadRequestf("wait %q must be one of %s", name, strings.Join(words, ", "))
	}
	return time.Duration(millis) * time.Millisecond, nil
}
