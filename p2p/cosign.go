package p2p

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// Cosigner signs the settlement batches that other validators of its committee will send to the vault (section 11).
type Cosigner interface {
	// Cosign signs a batch. It may wait until ctx ends for payments that it has not received yet.
	Cosign(ctx context.Context, c *fastpay.Committee, list []fastpay.ID) ([64]byte, error)
}

// cosignTimeout is short because a batch can settle without this signature.
const cosignTimeout = time.Second

// cosignRate limits each peer. A validator creates about ten batches a second.
var cosignRate = Rate{PerSecond: 50, Burst: 100}

var errNotValidator = errors.New("the peer is not an authenticated validator of the committee")

type cosignRequest struct {
	Committee common.Hash
	List      []fastpay.ID
	Further   extensionFields `rlp:"tail"`
}

type cosignResponse struct {
	Signature [64]byte
	Further   extensionFields `rlp:"tail"`
}

// Cosign requests a signature of a settlement batch from the validator with the given signer index, and verifies it. It
// returns within a second.
func (n *Node) Cosign(ctx context.Context, c *fastpay.Committee, signer int, list []fastpay.ID) ([64]byte, error) {
	member, connected := n.roster.peerOf(c.Key(signer))
	if !connected {
		return [64]byte{}, fmt.Errorf("validator %d: %w", signer, ErrNotConnected)
	}
	data, err := wire.Cosign.Call(ctx, n.host, member, cosignTimeout, wire.Encode(&cosignRequest{Committee: c.ID(), List: list}))
	if err != nil {
		return [64]byte{}, err
	}
	var answer cosignResponse
	if err := wire.Decode("cosign response", data, &answer); err != nil {
		return [64]byte{}, fmt.Errorf("%s: %w: %w", member, ErrBadAnswer, err)
	}
	if !c.VerifyList(signer, list, answer.Signature) {
		return [64]byte{}, fmt.Errorf("%s: %w: its signature of the settlement batch is invalid", member, ErrBadAnswer)
	}
	return answer.Signature, nil
}

func (n *Node) cosignService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Cosign, Limiter: n.limiter("cosign", cosignRate), Timeout: cosignTimeout,
		Accept: n.acceptCosign,
	}
}

func (n *Node) acceptCosign(from PeerID, request []byte) (wire.Job, error) {
	var req cosignRequest
	if err := wire.Decode("cosign request", request, &req); err != nil {
		return wire.Job{}, err
	}
	if len(req.List) == 0 || len(req.List) > fastpay.MaxList {
		return wire.Job{}, fmt.Errorf("%w: settlement batch has %d payments, must have 1 to %d", wire.ErrMalformed, len(req.List), fastpay.MaxList)
	}
	c, known := n.cfg.Rules.Committee(req.Committee)
	if !known || !n.isValidatorOf(from, c) {
		return wire.Job{}, errNotValidator
	}
	return wire.Job{Answer: func(ctx context.Context) ([]byte, error) {
		signature, err := n.cfg.Cosigner.Cosign(ctx, c, req.List)
		return wire.Encode(&cosignResponse{Signature: signature}), err
	}}, nil
}

// isValidatorOf reports whether a peer has proved a vote key of the committee.
func (n *Node) isValidatorOf(peer PeerID, c *fastpay.Committee) bool {
	for i := range c.Len() {
		if holder, _ := n.roster.peerOf(c.Key(i)); holder == peer {
			return true
		}
	}
	return false
}
