package main

import (
	"strconv"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli/committee"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/stretchr/testify/require"
)

func TestParseTime(t *testing.T) {
	now := time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)
	for text, after := range map[string]time.Duration{
		"now": 0, "now+25h": 25 * time.Hour, "now+2d": 48 * time.Hour,
		"2027-02-02T14:00:00+02:00": 48 * time.Hour, "1801569600": 48 * time.Hour,
	} {
		got, err := committee.ParseTime(text, now)
		require.NoError(t, err)
		require.Equal(t, after, got.Sub(now), text)
	}
	for text, want := range map[string]string{
		"tomorrow": "use a date such as 2027-01-31T12:00:00Z", "1969-01-01T00:00:00Z": "use a date",
		"now+9x": "use now+DURATION", "now9h": "use now+DURATION", "now-9h": "use now+DURATION",
	} {
		_, err := committee.ParseTime(text, now)
		require.ErrorContains(t, err, strconv.Quote(text)+" is not a time: "+want)
	}
}

func TestMayMiss(t *testing.T) {
	for _, c := range []struct {
		weights []uint64
		want    int
	}{
		{[]uint64{1}, 0},
		{[]uint64{1, 1}, 0},
		{[]uint64{1, 1, 1}, 0},
		{[]uint64{1, 1, 1, 1}, 1},
		{[]uint64{1, 1, 1, 1, 1, 1, 1}, 2},
		{[]uint64{5, 1, 1, 1}, 0}, // there is no quorum without the heaviest validator
		{[]uint64{2, 2, 2, 1}, 1},
	} {
		if _, _, got := draft.Quorum(c.weights); got != c.want {
			t.Errorf("of %v may miss %d, want %d", c.weights, got, c.want)
		}
	}
}
