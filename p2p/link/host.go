package link

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
)

const (
	frames   = "/allegro/link/1"
	maxFrame = 1 << 20
)

// Host is a libp2p host on loopback that only exchanges frames, over TCP, Noise and yamux.
type Host struct{ host host.Host }

// NewHost returns a listening host that responds to each frame with the result of answer, in order per stream. An error
// from answer ends the stream. Connections that the host dials have the given round-trip time.
func NewHost(roundTrip time.Duration, answer func(request []byte) ([]byte, error)) (*Host, error) {
	h, err := libp2p.New(
		libp2p.ListenAddrStrings("/ip4/127.0.0.1/tcp/0"),
		libp2p.Security(noise.ID, noise.New), libp2p.Muxer(yamux.ID, yamux.DefaultTransport), (&Wire{RoundTrip: roundTrip}).transport(),
		libp2p.ResourceManager(&network.NullResourceManager{}),
		libp2p.DisableRelay(), libp2p.ForceReachabilityPublic(), libp2p.DisableIdentifyAddressDiscovery(), libp2p.DisableMetrics(),
	)
	if err != nil {
		return nil, fmt.Errorf("creating a host: %w", err)
	}
	h.SetStreamHandler(frames, func(s network.Stream) {
		stream := newStream(s)
		defer stream.Close()
		for {
			request, err := stream.Receive()
			if err != nil {
				return // the other side has closed the stream
			}
			response, err := answer(request)
			if err != nil || stream.Send(response) != nil {
				return
			}
		}
	})
	return &Host{h}, nil
}

// Dial opens a stream to another host.
func (h *Host) Dial(ctx context.Context, to *Host) (*Stream, error) {
	if err := h.host.Connect(ctx, peer.AddrInfo{ID: to.host.ID(), Addrs: to.host.Addrs()}); err != nil {
		return nil, fmt.Errorf("dialing a host: %w", err)
	}
	s, err := h.host.NewStream(ctx, to.host.ID(), frames)
	if err != nil {
		return nil, fmt.Errorf("opening a stream: %w", err)
	}
	return newStream(s), nil
}

// Close closes the host and its streams.
func (h *Host) Close() error { return h.host.Close() }

// Stream carries frames in both directions. One goroutine may send while another receives.
type Stream struct {
	stream network.Stream
	reader *bufio.Reader
}

func newStream(s network.Stream) *Stream { return &Stream{s, bufio.NewReader(s)} }

// Send writes one frame.
func (s *Stream) Send(payload []byte) error {
	frame := make([]byte, 4, 4+len(payload))
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	_, err := s.stream.Write(append(frame, payload...))
	return err
}

// Receive reads one frame.
func (s *Stream) Receive() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(s.reader, size[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > maxFrame {
		return nil, fmt.Errorf("frame has %d bytes, must have at most %d", n, maxFrame)
	}
	payload := make([]byte, n)
	_, err := io.ReadFull(s.reader, payload)
	return payload, err
}

// Close resets the stream.
func (s *Stream) Close() error { return s.stream.Reset() }
