//go:build e2e

package daemon

import (
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// Check finds the problems that would stop the peer at its start.
func TestCheckFindsInvalidEnvironmentOverrides(t *testing.T) {
	h, err := home.Create(t.TempDir()+"/"+strings.Repeat("long", 25), home.DefaultConfig(p2p.RoleAggregator))
	require.NoError(t, err)
	_, err = Check(h)
	require.NoError(t, err)

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:4318")
	_, err = Check(h)
	require.NoError(t, err)
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc")
	_, err = Check(h)
	require.ErrorContains(t, err, "OTEL_EXPORTER_OTLP_PROTOCOL")
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "")

	t.Setenv("TMPDIR", "/"+strings.Repeat("long", 25))
	_, err = Check(h)
	require.ErrorContains(t, err, "too long for the API's socket path")
	_, err = New(t.Context(), h, Options{Now: time.Now, FS: vfs.NewMem()})
	require.ErrorContains(t, err, "too long for the API's socket path")
}
