package httpapi_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDocumentsAreCompressedForReadersThatAsk(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, _ *fakes, v *served) {
		plain := v.do(http.MethodGet, "/api/v1/network", "", header("Accept-Encoding", "identity"))
		require.Empty(t, plain.Header.Get("Content-Encoding"))
		packed := v.do(http.MethodGet, "/api/v1/network", "", header("Accept-Encoding", "gzip, deflate, br, zstd"))
		require.Equal(t, "gzip", packed.Header.Get("Content-Encoding"))
		require.Contains(t, packed.Header.Values("Vary"), "Accept-Encoding")
		require.Less(t, len(packed.body), len(plain.body))
		r, err := gzip.NewReader(bytes.NewReader(packed.body))
		require.NoError(t, err)
		unpacked, err := io.ReadAll(r)
		require.NoError(t, err)
		require.Equal(t, plain.body, unpacked)
	})
}
