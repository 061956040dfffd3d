package orders_test

import (
	"io"
	"testing"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	log "github.com/ipfs/go-log/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	_ orders.Fetcher = (*replica.Replica)(nil)
	_ orders.Saver   = (*replica.Replica)(nil)
)

// A decorator hides the replica's optional methods, and Open names them.
func TestMissingCapabilitiesAreNamed(t *testing.T) {
	w := newWorld(t)
	store, err := replica.OpenStore("/shop", vfs.NewMem())
	require.NoError(t, err)
	defer func() { require.NoError(t, store.Close()) }()
	r, err := replica.New(replica.Config{Rules: w.rules, Limits: w.limits, Now: w.now, Jitter: func() float64 { return 0 }})
	require.NoError(t, err)

	require.NoError(t, log.SetLogLevel("allegro/orders", "warn"))
	defer func() { require.NoError(t, log.SetLogLevel("allegro/orders", "error")) }()
	pipe := log.NewPipeReader()
	go func() {
		_, err := orders.Open(orders.Config{Replica: struct{ orders.Replica }{r}, Store: store, Now: w.now})
		assert.NoError(t, err)
		assert.NoError(t, pipe.Close())
	}()
	logged, err := io.ReadAll(pipe)
	require.NoError(t, err)
	require.Contains(t, string(logged), "Complete and Behind of orders.Fetcher")
	require.Contains(t, string(logged), "Save of orders.Saver")
}
