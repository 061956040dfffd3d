package document

import (
	"fmt"
	"strconv"
	"time"

	"github.com/ethereum/go-ethereum/common"
)

// Decimal formats a number as a decimal string.
func Decimal(n uint64) *string { return new(strconv.FormatUint(n, 10)) }

// Micros formats a time as Unix microseconds in decimal.
func Micros(t time.Time) string { return strconv.FormatInt(t.UnixMicro(), 10) }

func microsOrNull(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	return new(Micros(t))
}

// ParseMoment parses a date, which means midnight UTC, or an RFC 3339 time with its zone.
func ParseMoment(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a date: write it like 2026-12-24 (UTC) or 2026-12-24T18:30:00+01:00", text)
}

// OrNull returns a pointer to s, or nil if s is empty.
func OrNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// omitZero formats an optional value. It returns "" for the zero value, so that omitempty leaves it out.
func omitZero[T comparable](v T) string {
	if v == *new(T) {
		return ""
	}
	return fmt.Sprint(v)
}

func hashOrNull(h common.Hash) *string { return OrNull(omitZero(h)) }

func hexList(hashes []common.Hash) []string {
	out := make([]string, len(hashes))
	for i, h := range hashes {
		out[i] = h.Hex()
	}
	return out
}

// List returns list, or an empty list if it is nil, so that it never encodes as null.
func List(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

func hexOf(b []byte) string { return fmt.Sprintf("0x%x", b) }
