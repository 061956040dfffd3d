package httpapi_test

import (
	"io"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	log "github.com/ipfs/go-log/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	_ httpapi.Rememberer = (*relay.Relay)(nil)
	_ httpapi.Transfers  = (*tempo.Chain)(nil)
	_ archive.Committer  = (*replica.Replica)(nil)
)

func TestMissingCapabilitiesAreNamed(t *testing.T) {
	f := newFakes(t)
	f.config.Demo = struct{ httpapi.Demo }{}
	require.NoError(t, log.SetLogLevel("allegro/httpapi", "warn"))
	defer func() { require.NoError(t, log.SetLogLevel("allegro/httpapi", "error")) }()
	pipe := log.NewPipeReader()
	go func() {
		_, err := httpapi.New(f.config)
		assert.NoError(t, err)
		assert.NoError(t, pipe.Close())
	}()
	logged, err := io.ReadAll(pipe)
	require.NoError(t, err)
	require.Contains(t, string(logged), "PlanOnce of httpapi.Rememberer")
	require.Contains(t, string(logged), "TakeBack of httpapi.VaultDemo")
}
