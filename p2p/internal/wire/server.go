package wire

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/task"
	logging "github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/prometheus/client_golang/prometheus"
)

var log = logging.Logger("allegro/p2p")

// Service is the serving side of a stream protocol.
type Service struct {
	Protocol *Protocol
	Limiter  *quota.Budget // counts requests
	Timeout  time.Duration // to read, handle and write, in addition to Job.Wait
	// Accept decodes a request. An error that wraps ErrMalformed is the peer's fault.
	Accept func(from peer.ID, request []byte) (Job, error)
	// Count, if not nil, receives the result of each request. kind is Job.Kind, or "unknown" if the request was not
	// decoded.
	Count func(kind, result string)
}

// Job is a decoded and validated request.
type Job struct {
	Kind   string // metric label
	Wait   time.Duration
	Answer func(ctx context.Context) ([]byte, error)
}

// Server serves other peers' requests within the limits of their protocols. It refuses requests once Handlers is
// closed.
type Server struct {
	Host     host.Host
	Seconds  *prometheus.HistogramVec // time to serve a request, by protocol
	Handlers task.Group
}

// Serve installs the handler of a service. Ending ctx cancels all its jobs.
func (s *Server) Serve(ctx context.Context, svc *Service) {
	s.Host.SetStreamHandler(svc.Protocol.ID, func(stream network.Stream) {
		leave, ok := s.Handlers.Enter()
		if !ok {
			_ = stream.ResetWithError(network.StreamShutdown)
			return
		}
		defer leave()
		began := time.Now()
		kind, err := s.handle(ctx, svc, stream)
		if svc.Count != nil {
			svc.Count(kind, Result(err))
		}
		s.Seconds.WithLabelValues(string(svc.Protocol.ID)).Observe(time.Since(began).Seconds())
		if err != nil {
			log.Debugw("request failed", "protocol", svc.Protocol.ID, "from", stream.Conn().RemotePeer(), "err", err)
			_ = stream.ResetWithError(ResetCode(err))
			return
		}
		_ = stream.Close()
	})
}

// Errors of the serving side, which [ResetCode] maps to reset codes.
var (
	errRateLimited   = quota.ErrExceeded
	ErrResourceLimit = errors.New("resource limit exceeded")
	// ErrNewerKind means that a request is of a kind that a later version has added.
	ErrNewerKind = errors.New("unknown kind of request")
)

// UnknownKindCode is the reset code for ErrNewerKind. Codes below 10,001 belong to libp2p.
const UnknownKindCode network.StreamErrorCode = 0xa001

// handle reads a request, runs its job and writes the response. It returns the job's kind.
func (s *Server) handle(ctx context.Context, svc *Service, stream network.Stream) (kind string, err error) {
	kind = "unknown"
	defer func() {
		if p := recover(); p != nil {
			log.Errorw("panic while serving a request", "protocol", svc.Protocol.ID, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	from := stream.Conn().RemotePeer()
	if !svc.Limiter.Allow(from, 1) {
		return kind, errRateLimited
	}
	scope := stream.Scope()
	if err := scope.SetService(svc.Protocol.Service); err != nil {
		return kind, fmt.Errorf("%w: %w", ErrResourceLimit, err)
	}
	reserve := func(size int) error {
		if err := scope.ReserveMemory(size, network.ReservationPriorityMedium); err != nil {
			return fmt.Errorf("%w: %w", ErrResourceLimit, err)
		}
		return nil
	}
	deadline := time.Now().Add(svc.Timeout)
	if err := stream.SetDeadline(deadline); err != nil {
		return kind, err
	}
	request, err := ReadFrame(stream, svc.Protocol.MaxRequest, reserve)
	if err != nil {
		return kind, err
	}
	j, err := svc.Accept(from, request)
	if err != nil {
		return kind, err
	}
	deadline = deadline.Add(j.Wait)
	if err := stream.SetDeadline(deadline); err != nil {
		return j.Kind, err
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	response, err := j.Answer(ctx)
	if err != nil {
		return j.Kind, err
	}
	if err := reserve(len(response)); err != nil {
		return j.Kind, err
	}
	return j.Kind, WriteFrame(stream, response, svc.Protocol.MaxResponse)
}

// ResetCode returns the code with which a failed request's stream is reset.
func ResetCode(err error) network.StreamErrorCode {
	switch {
	case errors.Is(err, ErrMalformed):
		return network.StreamProtocolViolation
	case errors.Is(err, ErrNewerKind):
		return UnknownKindCode
	case errors.Is(err, errRateLimited):
		return network.StreamRateLimited
	case errors.Is(err, ErrResourceLimit):
		return network.StreamResourceLimitExceeded
	default:
		return network.StreamNoError
	}
}
