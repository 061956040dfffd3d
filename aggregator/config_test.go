//go:build e2e

package aggregator

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/stretchr/testify/require"
)

func TestConfigNamesMissingFields(t *testing.T) {
	good := Config{
		Rules: new(fastpay.Rules), Store: new(replica.Store), Chain: new(tempo.Chain), Follower: noFollower{},
		Limits: DefaultLimits(), Retention: archive.DefaultRetention(), Now: time.Now, Jitter: func() float64 { return 0 },
	}
	require.NoError(t, good.Validate())
	for _, tc := range []struct {
		want string
		edit func(*Config)
	}{
		{"Rules is required", func(c *Config) { c.Rules = nil }},
		{"Store is required", func(c *Config) { c.Store = nil }},
		{"Chain and Follower are required", func(c *Config) { c.Chain = nil }},
		{"Chain and Follower are required", func(c *Config) { c.Follower = nil }},
		{"Now and Jitter are required", func(c *Config) { c.Now = nil }},
		{"Jitter are required", func(c *Config) { c.Jitter = nil }},
		{"retention time", func(c *Config) { c.Retention.Time = 0 }},
		{"retention size", func(c *Config) { c.Retention.Bytes = 0 }},
	} {
		cfg := good
		tc.edit(&cfg)
		require.ErrorContains(t, cfg.Validate(), tc.want)
		_, err := New(cfg)
		require.ErrorContains(t, err, tc.want)
	}
}

// An aggregator keeps fewer settled payments in memory than other peers, and has the same limits otherwise.
func TestLimitsAreOthers(t *testing.T) {
	mirror, other := DefaultLimits(), fastpay.DefaultBoardLimits()
	require.Less(t, mirror.Settled, other.Settled)
	mirror.Settled = other.Settled
	require.Equal(t, other, mirror)
}

type noFollower struct{}

func (noFollower) Run(ctx context.Context, _ func(tempo.Update) error) error {
	<-ctx.Done()
	return ctx.Err()
}
