package signer

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"golang.org/x/sync/semaphore"
)

// retryPause is the time between two attempts to obtain votes.
const retryPause = 250 * time.Millisecond

// Client is a [validator.Signer] whose key is in another process. It connects when necessary, and is safe for concurrent
// use.
type Client struct {
	key       [32]byte
	host      string
	transport *http.Transport
	// Other peers cause these requests. Each kind has its own share of the connections, so that strangers' hellos delay
	// neither votes nor settlement.
	hellos, settlements *semaphore.Weighted
}

var _ interface {
	validator.Signer
	validator.PaymentSigner
	validator.VaultSuccessionSigner
} = (*Client)(nil)

// NewClient returns a client of the signer at a TCP multiaddr that ends in its peer id. identity is the validator's
// transport key.
func NewClient(address string, identity p2p.Identity) (*Client, error) {
	remote, err := p2p.ParsePeer(address)
	if err != nil {
		return nil, err
	}
	network, host, err := p2p.Endpoint(address)
	if err != nil || network != "tcp" {
		return nil, fmt.Errorf("a signer has a TCP address, unlike %q", address)
	}
	key, err := p2p.PublicKeyOf(remote.ID)
	if err != nil {
		return nil, err
	}
	configure, err := identity.MutualTLS(remote.ID)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		MaxConnsPerHost: maxConnections, MaxIdleConnsPerHost: maxConnections, IdleConnTimeout: 30 * time.Second,
		DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: requestTimeout}, Config: configure()}
			return dialer.DialContext(ctx, network, addr)
		},
	}
	return &Client{[32]byte(key), host, transport, semaphore.NewWeighted(maxConnections / 4), semaphore.NewWeighted(maxConnections / 4)}, nil
}

// Close closes the connections that no request uses.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// call sends one request, whose response must have the given size.
func (c *Client) call(ctx context.Context, path string, request any, size int) ([]byte, error) {
	body, err := rlp.EncodeToBytes(request)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+c.host+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("the signer at %s does not answer: %w", c.host, err)
	}
	defer resp.Body.Close()
	switch data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse)); {
	case err != nil:
		return nil, fmt.Errorf("reading from the signer at %s: %w", c.host, err)
	case resp.StatusCode == http.StatusConflict:
		return nil, refuse("%s", strings.TrimSpace(strings.TrimPrefix(string(data), ErrRefused.Error()+":")))
	case resp.StatusCode != http.StatusOK || len(data) != size:
		return nil, fmt.Errorf("the signer at %s returns status %d: %q", c.host, resp.StatusCode, bytes.TrimSpace(data))
	default:
		return data, nil
	}
}

func (c *Client) sign(ctx context.Context, path string, request any) ([]byte, error) {
	return c.call(ctx, path, request, ed25519.SignatureSize) // a vault's signatures have the same size
}

func (c *Client) signWithin(ctx context.Context, share *semaphore.Weighted, path string, request any) ([]byte, error) {
	if err := share.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer share.Release(1)
	return c.sign(ctx, path, request)
}

// Key implements [validator.Signer].
func (c *Client) Key() [32]byte { return c.key }

// SignBatch always returns [ErrRefused], because a root does not show its payments. Validators call SignPayments instead.
func (c *Client) SignBatch(context.Context, common.Hash, int, common.Hash) ([]byte, error) {
	return nil, refuse("it requires the payments of a batch")
}

// SignPayments implements [validator.PaymentSigner]. It retries until the signer signs or refuses, or ctx ends.
func (c *Client) SignPayments(ctx context.Context, committee *fastpay.Committee, payments []fastpay.Envelope) ([]byte, error) {
	request := paymentsRequest{Committee: committee.Encode(), Payments: encodeEnvelopes(payments)}
	for first := true; ; first = false {
		signature, err := c.sign(ctx, pathVotes, request)
		if err == nil || errors.Is(err, ErrRefused) || ctx.Err() != nil {
			return signature, err
		}
		if first {
			logger.Warnw("votes are waiting for the signer", "error", err)
		}
		if err := wake.Sleep(ctx, retryPause); err != nil {
			return nil, err
		}
	}
}

// SignSettlement implements [validator.PaymentSigner].
func (c *Client) SignSettlement(ctx context.Context, committee *fastpay.Committee, batch validator.SettlementBatch) (signature [64]byte, err error) {
	request := paymentsRequest{Committee: committee.Encode(), Payments: encodeEnvelopes(batch.Payments), Between: encodeEnvelopes(batch.Between)}
	for _, qc := range batch.QCs {
		request.QCs = append(request.QCs, qc.Encode())
	}
	data, err := c.signWithin(ctx, c.settlements, pathSettlement, request)
	copy(signature[:], data)
	return signature, err
}

// SignHead implements [validator.Signer].
func (c *Client) SignHead(ctx context.Context, committee *fastpay.Committee, _ int, view fastpay.HeadView) ([]byte, error) {
	return c.sign(ctx, pathHead, headRequest{committee.Encode(), view})
}

// SignHello implements [validator.Signer].
func (c *Client) SignHello(ctx context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) ([]byte, error) {
	return c.signWithin(ctx, c.hellos, pathHello, helloRequest{committee, requester, responder, nonce})
}

// SignSuccession implements [validator.SuccessionSigner].
func (c *Client) SignSuccession(ctx context.Context, committee, proposal common.Hash) ([]byte, error) {
	return c.sign(ctx, pathSuccession, successorRequest{committee, proposal})
}

// SignVaultSuccessor implements [validator.VaultSuccessionSigner].
func (c *Client) SignVaultSuccessor(ctx context.Context, committee, successor common.Hash) ([]byte, error) {
	return c.sign(ctx, pathAppointment, successorRequest{committee, successor})
}

// SignProposal implements [validator.SuccessionSigner].
func (c *Client) SignProposal(ctx context.Context, content []byte) ([]byte, error) {
	return c.sign(ctx, pathProposal, content)
}

// SignSeat is like [validator.KeySigner.SignSeat].
func (c *Client) SignSeat(ctx context.Context, chainID uint64, m netfile.Member) ([]byte, error) {
	return c.sign(ctx, pathSeat, seatRequest{chainID, m.NodeKey, m.Name, common.Address(m.Sponsor), m.Addresses})
}

// VaultKey is like [validator.KeySigner.VaultKey].
func (c *Client) VaultKey(ctx context.Context) (key netfile.Key, err error) {
	data, err := c.call(ctx, pathVaultKey, struct{}{}, len(key))
	copy(key[:], data)
	return key, err
}
