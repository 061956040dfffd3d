package request

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/ethereum/go-ethereum/common"
)

// wrapping lists the characters that surround a pasted URI and never occur in one: quotes, brackets and the byte-order
// mark.
const wrapping = "\ufeff\"'`<>()[]“”„‘’«»"

// Parse parses a pasted URI or its link. It tolerates surrounding white space, quotes and brackets, and any letter case
// in the scheme. Otherwise it accepts only the output of [Request.String], so equal requests have equal URIs. It
// refuses unknown parameters, because paying without honoring one could lose money. The error may wrap [ErrTruncated].
func Parse(uri string) (Request, error) {
	r, err := parse(uri)
	if err != nil {
		return Request{}, fmt.Errorf("payment request: %w", err)
	}
	return r, nil
}

func parse(uri string) (r Request, err error) {
	uri = strings.TrimFunc(uri, func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(wrapping, c) })
	if uri, err = uriOfLink(uri); err != nil {
		return r, err
	}
	if len(uri) > MaxLength {
		return r, fmt.Errorf("it has %d bytes: it must be at most %d", len(uri), MaxLength)
	}
	if len(uri) < len(scheme) || !strings.EqualFold(uri[:len(scheme)], scheme) {
		return r, errors.New("it does not start with " + scheme + " and a payee")
	}
	payee, query, ok := strings.Cut(uri[len(scheme):], "?")
	if r.Payee, err = parseAddress("payee", payee); err != nil {
		return r, err
	}
	if !ok {
		return r, errors.New("it has nothing after the payee: expected ?network=…")
	}
	if strings.Contains(query, "?") && strings.Contains(strings.ToLower(query), scheme+"0x") {
		return r, errors.New("the text contains more than one request: paste only one")
	}
	last := -1 // index in keys of the previous key
	for pair := range strings.SplitSeq(query, "&") {
		key, text, found := strings.Cut(pair, "=")
		at := slices.Index(keys, key)
		switch {
		case at < 0:
			return r, fmt.Errorf("it has the parameter %q, which this version does not support", key)
		case !found:
			return r, fmt.Errorf("%s has no value", key)
		case at == last && key != keyPeer:
			return r, fmt.Errorf("%s appears twice", key)
		case at < last:
			return r, fmt.Errorf("%s comes after %s: the order must be %s, and only %s may be repeated", key, keys[last], strings.Join(keys, ", "), keyPeer)
		}
		if missing := missingBefore(last, at); missing != "" {
			return r, errors.New("it has no " + missing)
		}
		last = at
		value, err := unescape(text)
		if err == nil {
			err = r.set(key, value)
		}
		if err != nil {
			return r, fmt.Errorf("%s: %w", key, err)
		}
	}
	if missing := missingBefore(last, len(keys)); missing != "" {
		return r, errors.New("it has no " + missing)
	}
	return r, r.check()
}

// missingBefore returns the first required key between two indexes of keys, or "".
func missingBefore(last, at int) string {
	for _, key := range keys[last+1 : max(last+1, at)] {
		if key == keyNetwork || key == keyAsset || key == keyAmount {
			return key
		}
	}
	return ""
}

func (r *Request) set(key, value string) (err error) {
	switch key {
	case keyNetwork:
		raw, err := hex.DecodeString(value)
		if err != nil || len(raw) != common.HashLength || strings.ToLower(value) != value {
			return fmt.Errorf("%q is not a digest: expected %d lower-case hex digits", value, 2*common.HashLength)
		}
		r.Network = common.Hash(raw)
	case keyAsset:
		r.Asset, err = parseAddress("token", value)
	case keyAmount:
		if !canonicalDigits(value) || r.Amount.SetFromDecimal(value) != nil {
			return fmt.Errorf("%q is not a number of token units: expected decimal digits without leading zeros, below 2^%d", value, maxAmountBits)
		}
	case keyNote:
		if value == "" {
			return errors.New("is empty: leave it out")
		}
		r.Note = value
	case keyExpires:
		if r.Expires, err = strconv.ParseUint(value, 10, 64); err != nil || !canonicalDigits(value) || r.Expires == 0 {
			return fmt.Errorf("%q is not a time: expected Unix seconds without leading zeros, or leave it out", value)
		}
	case keyPeer:
		r.Peers = append(r.Peers, value)
	}
	return err
}

// canonicalDigits reports whether s is a decimal number without leading zeros.
func canonicalDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == "" && (s[0] != '0' || s == "0")
}

// parseAddress parses an address and requires its checksum, because money sent to a mistyped address is lost.
func parseAddress(what, text string) (common.Address, error) {
	digits, ok := strings.CutPrefix(text, "0x")
	raw, err := hex.DecodeString(digits)
	switch {
	case !ok || err != nil || len(raw) != common.AddressLength:
		return common.Address{}, fmt.Errorf("%s %q is not an address: expected 0x and %d hex digits", what, text, 2*common.AddressLength)
	case common.Address(raw).Hex() == text:
		return common.Address(raw), nil
	case strings.ToLower(digits) == digits:
		return common.Address{}, fmt.Errorf("%s %s has no checksum, so a typo would go unnoticed: use its mixed-case form", what, text)
	}
	return common.Address{}, fmt.Errorf("%s %s has a wrong checksum: a digit was mistyped", what, text)
}
