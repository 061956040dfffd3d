package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
)

// Errors of the requesting side. Package p2p exports and documents them.
var (
	ErrNotConnected = errors.New("peer is not connected")
	ErrUnsupported  = errors.New("peer does not support the protocol")
	ErrUnknownKind  = errors.New("peer does not support this kind of request")
	ErrRateLimited  = errors.New("peer rate-limited the request")
	ErrOverloaded   = errors.New("peer is overloaded")
	ErrBadAnswer    = errors.New("peer sent an invalid response")
)

// CallConn is like [Protocol.Call], on a given connection.
func (p *Protocol) CallConn(ctx context.Context, conn network.Conn, timeout time.Duration, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	stream, err := conn.NewStream(ctx)
	if err != nil {
		return nil, err
	}
	if err := stream.SetProtocol(p.ID); err != nil {
		_ = stream.Reset()
		return nil, err
	}
	// Lazy negotiation sends the protocol id with the request, which saves a round trip.
	response, err := p.exchange(ctx, stream, multistream.NewMSSelect(stream, p.ID), request)
	// This reset can overtake the peer's refusal. On other streams it means that the negotiation has timed out, because
	// libp2p negotiates lazily only for protocols that the peer has announced.
	if errors.Is(err, &network.StreamError{ErrorCode: network.StreamProtocolNegotiationFailed, Remote: true}) {
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	return response, err
}

// Call sends a request on the best connection to a peer and returns the undecoded response. It does not dial.
func (p *Protocol) Call(ctx context.Context, h host.Host, id peer.ID, timeout time.Duration, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if h.Network().Connectedness(id) != network.Connected {
		return nil, fmt.Errorf("%s to %s: %w", p.ID, id, ErrNotConnected)
	}
	stream, err := h.NewStream(network.WithNoDial(ctx, "request"), id, p.ID)
	if err != nil {
		return nil, fmt.Errorf("%s to %s: %w", p.ID, id, RequestError(ctx, err))
	}
	response, err := p.exchange(ctx, stream, stream, request)
	if err != nil {
		return nil, fmt.Errorf("%s to %s: %w", p.ID, id, err)
	}
	return response, nil
}

// exchange writes the request and reads the response through rw, which is stream or wraps it.
func (p *Protocol) exchange(ctx context.Context, stream network.Stream, rw io.ReadWriter, request []byte) (_ []byte, err error) {
	defer func() {
		if err != nil {
			_ = stream.Reset()
			err = RequestError(ctx, err)
			return
		}
		_ = stream.Close()
	}()
	stop := context.AfterFunc(ctx, func() { _ = stream.Reset() })
	defer stop()
	if err := WriteFrame(rw, request, p.MaxRequest); err != nil {
		return nil, err
	}
	if err := stream.CloseWrite(); err != nil {
		return nil, err
	}
	return ReadFrame(rw, p.MaxResponse, func(size int) error {
		return stream.Scope().ReserveMemory(size, network.ReservationPriorityMedium)
	})
}

// RequestError maps a stream error to the error that the requester's caller sees.
func RequestError(ctx context.Context, err error) error {
	var reset *network.StreamError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, ErrMalformed):
		return fmt.Errorf("%w: %w", ErrBadAnswer, err)
	case errors.Is(err, multistream.ErrNotSupported[protocol.ID]{}):
		return fmt.Errorf("%w: %w", ErrUnsupported, err)
	case errors.As(err, &reset) && reset.Remote:
		switch reset.ErrorCode {
		case UnknownKindCode:
			return ErrUnknownKind
		case network.StreamRateLimited:
			return ErrRateLimited
		case network.StreamResourceLimitExceeded:
			return ErrOverloaded
		}
	}
	return err
}
