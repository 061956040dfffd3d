package httpkit

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEventStreamsLeaveRoomForPayments(t *testing.T) {
	k, err := New(Config{Limits: Limits{Streams: 1}})
	require.NoError(t, err)
	r := &http.Request{RemoteAddr: "192.0.2.1:4000"}
	_, err = k.enter(k.streams, r)
	require.NoError(t, err)
	for range 2 {
		leave, err := k.Enter(r)
		require.NoError(t, err)
		_, err = k.Enter(r)
		require.Error(t, err)
		leave()
	}
}
