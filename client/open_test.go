package client_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/stretchr/testify/require"
)

func TestOpenNamesTheMissingFile(t *testing.T) {
	_, err := client.Open(t.Context(), t.TempDir()+"/nowhere")
	require.ErrorContains(t, err, "is not a peer's home directory")
	_, err = client.Create(t.Context(), t.TempDir(), "no.toml", "http://127.0.0.1:1")
	require.ErrorContains(t, err, "no.toml")
}
