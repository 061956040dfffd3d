package p2ptest

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/libp2p/go-libp2p"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	webrtc "github.com/libp2p/go-libp2p/p2p/transport/webrtc"
	"github.com/libp2p/go-libp2p/p2p/transport/websocket"
	"github.com/multiformats/go-multiaddr"
)

// Raw is a peer that answers hellos as a client and can send arbitrary bytes, including those that a [p2p.Node] refuses
// to send. Tests use it to simulate attackers.
type Raw struct {
	host   host.Host
	pubsub *pubsub.PubSub
	topics map[string]*pubsub.Topic
	stop   context.CancelFunc
}

// rawMessage is the largest message that a Raw sends, which is more than nodes accept.
const rawMessage = 4 << 20

// NewRaw starts a Raw on a host that no node uses. Its hello responses contain digest and committee. Close it before
// the Net.
func NewRaw(h *Host, digest, committee common.Hash) (*Raw, error) {
	var cfg p2p.Config
	h.Configure(&cfg)
	return newRaw(h.Name(), digest, committee, append(cfg.Transport, libp2p.ListenAddrStrings(h.Listen())))
}

// NewBrowser starts a Raw on real sockets that behaves like a browser: it dials WebSocket and WebRTC, and does not
// listen.
func NewBrowser(name string, digest, committee common.Hash) (*Raw, error) {
	return newRaw(name, digest, committee, []libp2p.Option{
		libp2p.Transport(websocket.New), libp2p.Transport(webrtc.New), libp2p.NoListenAddrs,
	})
}

// NewSecureBrowser is like [NewBrowser] for a page served over HTTPS. It dials only WebSocket over TLS, and trusts the
// certificates in roots.
func NewSecureBrowser(name string, digest, committee common.Hash, roots *x509.CertPool) (*Raw, error) {
	return newRaw(name, digest, committee, []libp2p.Option{
		libp2p.Transport(websocket.New, websocket.WithTLSClientConfig(&tls.Config{RootCAs: roots})), libp2p.NoListenAddrs,
	})
}

// NewRawTCP starts a Raw on real sockets that only dials, with the given dialer.
func NewRawTCP(name string, digest, committee common.Hash, dialer *net.Dialer) (*Raw, error) {
	dial := tcp.WithDialerForAddr(func(multiaddr.Multiaddr) (tcp.ContextDialer, error) { return dialer, nil })
	return newRaw(name, digest, committee, []libp2p.Option{libp2p.Transport(tcp.NewTCPTransport, dial), libp2p.NoListenAddrs})
}

func newRaw(name string, digest, committee common.Hash, transports []libp2p.Option) (*Raw, error) {
	seed := sha256.Sum256([]byte("p2ptest/raw/" + name))
	key, _, err := crypto.GenerateEd25519Key(&repeat{seed[:]})
	if err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	raw := &Raw{topics: make(map[string]*pubsub.Topic)}
	raw.host, err = libp2p.New(append(transports,
		libp2p.Identity(key), libp2p.ResourceManager(&network.NullResourceManager{}),
		libp2p.DisableRelay(), libp2p.ForceReachabilityPublic(), libp2p.DisableIdentifyAddressDiscovery(), libp2p.DisableMetrics(),
	)...)
	if err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	parts := []any{[]any{"file", digest}}
	hello, err := rlp.EncodeToBytes([]any{"raw", string(p2p.RoleClient), parts, committee, [][]byte{}, uint64(0), []byte{}, []string{}})
	if err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	raw.AnswerWith("/allegro/hello/2", func(p2p.PeerID, []byte) []byte { return hello })
	ctx, stop := context.WithCancel(context.Background())
	raw.stop = stop
	raw.pubsub, err = pubsub.NewGossipSub(ctx, raw.host,
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithNoAuthor(), pubsub.WithFloodPublish(true),
		pubsub.WithMaxMessageSize(rawMessage),
		pubsub.WithMessageIdFn(func(m *pb.Message) string {
			h := sha256.Sum256(append([]byte(m.GetTopic()), m.GetData()...))
			return string(h[:])
		}))
	if err != nil {
		stop()
		return nil, errors.Join(fmt.Errorf("raw peer: %w", err), raw.host.Close())
	}
	return raw, nil
}

// repeat returns the same bytes on every read, to generate a deterministic key.
type repeat struct{ seed []byte }

func (r *repeat) Read(p []byte) (int, error) { return copy(p, r.seed), nil }

// ID returns the peer id.
func (r *Raw) ID() p2p.PeerID { return r.host.ID() }

// Connect dials a node at an address with /p2p/.
func (r *Raw) Connect(ctx context.Context, addr string) error {
	info, err := peer.AddrInfoFromString(addr)
	if err != nil {
		return fmt.Errorf("raw peer: %w", err)
	}
	if err := r.host.Connect(network.WithForceDirectDial(ctx, "test"), *info); err != nil {
		return fmt.Errorf("raw peer: %w", err)
	}
	return nil
}

// Publish immediately sends bytes to every connected peer that subscribes to a topic.
func (r *Raw) Publish(ctx context.Context, topic string, data []byte) error {
	t := r.topics[topic]
	if t == nil {
		var err error
		if t, err = r.pubsub.Join(topic); err != nil {
			return fmt.Errorf("raw peer: %w", err)
		}
		r.topics[topic] = t
	}
	if err := t.Publish(ctx, data); err != nil {
		return fmt.Errorf("raw peer: %w", err)
	}
	return nil
}

// PublishValue wraps an encoded value in a gossip message that claims to have reached no validators, and publishes it.
func (r *Raw) PublishValue(ctx context.Context, topic string, value []byte) error {
	data, err := rlp.EncodeToBytes([]any{rlp.RawValue(value), uint64(0)})
	if err != nil {
		return fmt.Errorf("raw peer: %w", err)
	}
	return r.Publish(ctx, topic, data)
}

// Answer makes the peer respond to every stream of a protocol with payload as one frame.
func (r *Raw) Answer(id string, payload []byte) {
	r.host.SetStreamHandler(protocol.ID(id), func(s network.Stream) { _, _ = s.Write(frame(payload)) })
}

// AnswerWith makes the peer respond to each request of a protocol with the payload that answer returns.
func (r *Raw) AnswerWith(id string, answer func(from p2p.PeerID, request []byte) []byte) {
	r.host.SetStreamHandler(protocol.ID(id), func(s network.Stream) {
		defer s.Close()
		if request, err := io.ReadAll(s); err == nil && len(request) >= 4 {
			_, _ = s.Write(frame(answer(s.Conn().RemotePeer(), request[4:]))) // the requester may have left
		}
	})
}

// Disable removes the support for a protocol.
func (r *Raw) Disable(id string) { r.host.RemoveStreamHandler(protocol.ID(id)) }

// Request sends payload as one frame to a connected peer, and returns the payload of the response.
func (r *Raw) Request(ctx context.Context, to p2p.PeerID, id string, payload []byte) ([]byte, error) {
	return r.RequestBytes(ctx, to, id, frame(payload))
}

// Send is like [Raw.Request], but reads nothing and leaves the stream open until the peer is closed.
func (r *Raw) Send(ctx context.Context, to p2p.PeerID, id string, payload []byte) error {
	_, err := r.Open(ctx, to, id, payload)
	return err
}

// Open is like [Raw.Send], but returns a reader of the responses.
func (r *Raw) Open(ctx context.Context, to p2p.PeerID, id string, payload []byte) (io.Reader, error) {
	stream, err := r.host.NewStream(ctx, to, protocol.ID(id))
	if err == nil {
		_, err = stream.Write(frame(payload))
	}
	return stream, err
}

// RequestBytes is [Raw.Request] for bytes that need not be a frame.
func (r *Raw) RequestBytes(ctx context.Context, to p2p.PeerID, id string, data []byte) ([]byte, error) {
	stream, err := r.host.NewStream(ctx, to, protocol.ID(id))
	if err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	defer func() { _ = stream.Reset() }()
	stop := context.AfterFunc(ctx, func() { _ = stream.Reset() })
	defer stop()
	if _, err := stream.Write(data); err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	if err := stream.CloseWrite(); err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	answer, err := io.ReadAll(stream)
	if err != nil {
		return nil, fmt.Errorf("raw peer: %w", err)
	}
	if len(answer) < 4 || binary.BigEndian.Uint32(answer) != uint32(len(answer)-4) {
		return nil, fmt.Errorf("raw peer: the response of %d bytes is not a frame", len(answer))
	}
	return answer[4:], nil
}

// Close stops the peer.
func (r *Raw) Close() error {
	for _, t := range r.topics {
		_ = t.Close() // pubsub is stopped next
	}
	r.stop()
	return r.host.Close()
}

// frame adds the length prefix to a payload.
func frame(payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))), payload...)
}
