package signer

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ipfs/go-log/v2"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/signer")

// Serve answers the requests of the validator with the given peer id until ctx ends or the guard's store fails. It closes
// the listener.
func Serve(ctx context.Context, listener net.Listener, guard *Guard, allowed p2p.PeerID) error {
	server, err := newHTTPServer(guard, allowed)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return httpkit.Run(ctx, tls.NewListener(listener, server.TLSConfig), server) })
	g.Go(func() error {
		select {
		case <-ctx.Done():
		case <-guard.store.Broken():
		}
		return guard.store.Failed()
	})
	return g.Wait()
}

func newHTTPServer(guard *Guard, allowed p2p.PeerID) (*http.Server, error) {
	identity, err := p2p.IdentityOf(guard.key)
	if err != nil {
		return nil, err
	}
	configure, err := identity.MutualTLS(allowed)
	if err != nil {
		return nil, err
	}
	handshakes, err := zap.NewStdLogAt(logger.Desugar(), zap.DebugLevel) // anybody can make one fail
	if err != nil {
		return nil, err
	}
	server := &http.Server{
		Handler:     service{guard, validator.NewKeySigner(guard.key)}.routes(),
		TLSConfig:   &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return configure(), nil }},
		ReadTimeout: requestTimeout, WriteTimeout: 2 * requestTimeout, IdleTimeout: time.Minute, MaxHeaderBytes: maxResponse, ErrorLog: handshakes,
	}
	httpkit.LimitConnections(server, 64*maxConnections, 4*maxConnections)
	return server, nil
}

// service computes every digest itself, so that no request obtains a signature of another kind.
type service struct {
	guard *Guard
	keys  *validator.KeySigner
}

func (s service) routes() *http.ServeMux {
	mux := http.NewServeMux()
	handle(mux, pathVotes, s.signVotes)
	handle(mux, pathSettlement, s.signSettlement)
	handle(mux, pathHead, s.signHead)
	handle(mux, pathProposal, s.keys.SignProposal)
	handle(mux, pathHello, func(ctx context.Context, r helloRequest) ([]byte, error) {
		return s.keys.SignHello(ctx, r.Committee, r.Requester, r.Responder, r.Nonce)
	})
	handle(mux, pathSuccession, func(ctx context.Context, r successorRequest) ([]byte, error) {
		if err := s.guard.choose(storekey.SignerSuccession, r.Committee, r.Successor); err != nil {
			return nil, err
		}
		return s.keys.SignSuccession(ctx, r.Committee, r.Successor)
	})
	handle(mux, pathAppointment, func(ctx context.Context, r successorRequest) ([]byte, error) {
		if err := s.guard.choose(storekey.SignerAppointment, r.Committee, r.Successor); err != nil {
			return nil, err
		}
		return s.keys.SignVaultSuccessor(ctx, r.Committee, r.Successor)
	})
	handle(mux, pathSeat, func(ctx context.Context, r seatRequest) ([]byte, error) {
		m := netfile.Member{Key: s.keys.Key(), NodeKey: r.NodeKey, Name: r.Name, Sponsor: netfile.Address(r.Sponsor), Addresses: r.Addresses}
		return s.keys.SignSeat(ctx, r.ChainID, m)
	})
	handle(mux, pathVaultKey, func(ctx context.Context, _ struct{}) ([]byte, error) {
		key, err := s.keys.VaultKey(ctx)
		return key[:], err
	})
	return mux
}

func handle[T any](mux *http.ServeMux, path string, sign func(context.Context, T) ([]byte, error)) {
	answer := func(w http.ResponseWriter, r *http.Request) ([]byte, error) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
		if err != nil {
			return nil, err
		}
		var request T
		if err := rlp.DecodeBytes(body, &request); err != nil {
			return nil, refuse("%v", err)
		}
		return sign(r.Context(), request)
	}
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		switch signature, err := answer(w, r); {
		case errors.Is(err, ErrRefused):
			logger.Errorw("the signer has refused a request", "path", path, "error", err)
			http.Error(w, err.Error(), http.StatusConflict)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			if _, err := w.Write(signature); err != nil {
				logger.Debugw("sending a signature", "error", err)
			}
		}
	})
}

// seat decodes a committee, and returns the key's signer index in it.
func (s service) seat(raw []byte) (*fastpay.Committee, int, error) {
	c, err := fastpay.ParseCommittee(raw)
	if err != nil {
		return nil, 0, refuse("%v", err)
	}
	key := s.keys.Key()
	index, member := c.Index(key[:])
	if !member {
		return nil, 0, refuse("its key is not in committee %s", c.ID())
	}
	return c, index, nil
}

func (s service) signHead(ctx context.Context, r headRequest) ([]byte, error) {
	c, index, err := s.seat(r.Committee)
	if err != nil {
		return nil, err
	}
	return s.keys.SignHead(ctx, c, index, r.View)
}

// parse decodes a request and verifies its QCs.
func (s service) parse(r paymentsRequest) (c *fastpay.Committee, batch validator.SettlementBatch, err error) {
	if c, _, err = s.seat(r.Committee); err != nil {
		return nil, batch, err
	}
	var errs [3]error
	batch.Payments, errs[0] = parseAll(r.Payments, fastpay.ParseEnvelope)
	batch.Between, errs[1] = parseAll(r.Between, fastpay.ParseEnvelope)
	batch.QCs, errs[2] = parseAll(r.QCs, c.ParseQC)
	return c, batch, cmp.Or(errs[:]...)
}

func (s service) signVotes(ctx context.Context, r paymentsRequest) ([]byte, error) {
	c, batch, err := s.parse(r)
	if err != nil {
		return nil, err
	}
	return s.guard.SignPayments(ctx, c, batch.Payments)
}

func (s service) signSettlement(ctx context.Context, r paymentsRequest) ([]byte, error) {
	c, batch, err := s.parse(r)
	if err != nil {
		return nil, err
	}
	signature, err := s.guard.SignSettlement(ctx, c, batch)
	return signature[:], err
}
