package wire

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/task"
	logging "github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/prometheus/client_golang/prometheus"
)

var log = logging.Logger("allegro/p2p")

// service is one of the stream protocols as this node answers it.
type Service struct {
	Protocol *Protocol
	Limiter  *Limiter
	Timeout  time.Duration // to read, answer and write, beside what a job may wait
	// accept reads a request. An error that wraps errFrame is the peer's fault.
	Accept func(from peer.ID, request []byte) (Job, error)
	// count takes the result of each request; kind is the job's, "unknown" if the
	// request was not read.
	Count func(kind, result string)
}

// job is a request that has been read and checked.
type Job struct {
	Kind   string // for metrics
	Wait   time.Duration
	Answer func(ctx context.Context) ([]byte, error)
}

// server answers the streams of other peers: each within its limits, and none after
// the node began to stop.
type Server struct {
	Host     host.Host
	Seconds  *prometheus.HistogramVec // time to serve a request, by protocol
	Handlers task.Group
}

// serve begins to answer a protocol. ctx ends every answer.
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

// Errors of serving that are neither the peer's words nor the role's fault.
var (
	errRateLimited   = errors.New("too many requests")
	ErrResourceLimit = errors.New("resource limit exceeded")
	// errUnknownKind: a kind of request that a later version has added.
	ErrNewerKind = errors.New("unknown kind of request")
)

// unknownKind is the code of a reset that says so. Codes below 10,001 are libp2p's.
const UnknownKindCode network.StreamErrorCode = 0xa001

// handle reads a request, answers it and writes the response. It returns the kind
// of the job.
func (s *Server) handle(ctx context.Context, svc *Service, stream network.Stream) (kind string, err error) {
	kind = "unknown"
	defer func() {
		if p := recover(); p != nil {
			log.Errorw("panic while serving a request", "protocol", svc.Protocol.ID, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	from := stream.Conn().RemotePeer()
	if !svc.Limiter.Allow(from) {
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

// resetCode is what the requester is told instead of an answer.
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
