package link_test

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/stretchr/testify/require"
)

// pair returns a stream to a host that responds with the request in upper case.
func pair(t *testing.T, roundTrip time.Duration) *link.Stream {
	t.Helper()
	answer := func(request []byte) ([]byte, error) {
		if len(request) == 0 {
			return nil, errors.New("empty request")
		}
		return bytes.ToUpper(request), nil
	}
	var hosts [2]*link.Host
	for i := range hosts {
		var err error
		hosts[i], err = link.NewHost(roundTrip, answer)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, hosts[i].Close()) })
	}
	stream, err := hosts[0].Dial(t.Context(), hosts[1])
	require.NoError(t, err)
	return stream
}

// Responses keep their order, even for frames larger than a packet. An error ends the stream.
func TestFramesAreAnsweredInOrder(t *testing.T) {
	for _, roundTrip := range []time.Duration{0, 2 * time.Millisecond} {
		stream := pair(t, roundTrip)
		long := bytes.Repeat([]byte("long "), 100_000)
		for _, request := range [][]byte{[]byte("one"), long, []byte("two")} {
			require.NoError(t, stream.Send(request))
		}
		for _, want := range [][]byte{[]byte("ONE"), bytes.ToUpper(long), []byte("TWO")} {
			got, err := stream.Receive()
			require.NoError(t, err)
			require.True(t, bytes.Equal(want, got))
		}
		require.NoError(t, stream.Send(nil))
		_, err := stream.Receive()
		require.Error(t, err)
	}
}

// No response arrives in less than the round-trip time.
func TestNothingIsFasterThanTheDistance(t *testing.T) {
	const roundTrip = 20 * time.Millisecond
	stream := pair(t, roundTrip)
	for range 3 {
		start := time.Now()
		require.NoError(t, stream.Send([]byte("far")))
		_, err := stream.Receive()
		require.NoError(t, err)
		require.GreaterOrEqual(t, time.Since(start), roundTrip)
	}
}

// A wire keeps only TCP, and disables browsers.
func TestWireKeepsOnlyTCP(t *testing.T) {
	cfg := p2p.Config{Listen: []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}, Browser: true}
	new(link.Wire).Configure(&cfg)
	require.Equal(t, []string{"/ip4/127.0.0.1/tcp/0"}, cfg.Listen)
	require.False(t, cfg.Browser)
	require.NotEmpty(t, cfg.Transport)
}

// An alarm never fires early, and Close interrupts it.
func TestAlarm(t *testing.T) {
	alarm, err := link.NewAlarm()
	require.NoError(t, err)
	require.NoError(t, alarm.Wait(time.Now().Add(-time.Hour)))
	moment := time.Now().Add(3 * time.Millisecond)
	require.NoError(t, alarm.Wait(moment))
	require.False(t, time.Now().Before(moment))
	ended := make(chan error)
	go func() { ended <- alarm.Wait(time.Now().Add(time.Hour)) }()
	require.NoError(t, alarm.Close())
	require.ErrorIs(t, <-ended, os.ErrClosed)
}
