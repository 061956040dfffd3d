package p2p

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// SuccessionRequest asks a peer who has followed a committee.
type SuccessionRequest struct {
	Committee common.Hash   // the last one that the requester knows
	Proposals bool          // whether it wants to know what is proposed for its successor
	Held      []common.Hash // proposals that it has, at most [fastpay.MaxMembers]
}

// SuccessionResponse is what a peer knows of the committees behind another one. Nothing in it was verified.
type SuccessionResponse struct {
	Successions [][]byte       // see [fastpay.Succession], each of the one before
	Proposals   [][]byte       // see [fastpay.Proposal]
	Chosen      common.Hash    // the proposal that stands, as a member has read it in the chain; zeros: none
	Start       uint64         // when the chosen committee takes office
	Words       []fastpay.Word // for the chosen one, by signer
}

// SuccessionResponder answers such requests. It must not block.
type SuccessionResponder interface {
	Successors(req SuccessionRequest) SuccessionResponse
}

// successionRate is per peer: while a successor takes office everybody asks a few times a second.
var successionRate = Rate{PerSecond: 10, Burst: 40}

// successionTimeout bounds a request.
const successionTimeout = 10 * time.Second

// successionRequestBody is the RLP form of a request.
type successionRequestBody struct {
	Committee common.Hash
	Proposals bool
	Held      []common.Hash
	Further   extensionFields `rlp:"tail"`
}

// successionResponseBody is the RLP form of a response:
// [[succession …], [proposal …], chosen32, start, [[signer, signature] …]].
type successionResponseBody struct {
	Successions [][]byte
	Proposals   [][]byte
	Chosen      common.Hash
	Start       uint64
	Words       []fastpay.Word
	Further     extensionFields `rlp:"tail"`
}

// Successors asks a connected peer who has followed a committee. The error wraps one of the Err… values of
// requests or the context's error: [ErrUnsupported] if the peer's version knows no successions.
func (n *Node) Successors(ctx context.Context, from PeerID, req SuccessionRequest) (SuccessionResponse, error) {
	data, err := wire.Succession.Call(ctx, n.host, from, successionTimeout, wire.Encode(&successionRequestBody{Committee: req.Committee, Proposals: req.Proposals, Held: req.Held}))
	if err != nil {
		return SuccessionResponse{}, err
	}
	var b successionResponseBody
	if err := wire.Decode("succession response", data, &b); err != nil {
		return SuccessionResponse{}, fmt.Errorf("%s: %w: %w", from, ErrBadAnswer, err)
	}
	return SuccessionResponse{b.Successions, b.Proposals, b.Chosen, b.Start, b.Words}, nil
}

// successionsService answers such requests.
func (n *Node) successionsService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Succession, Limiter: successionRate.limiter(), Timeout: successionTimeout,
		Accept: func(_ PeerID, request []byte) (wire.Job, error) {
			var b successionRequestBody
			if err := wire.Decode("succession request", request, &b); err != nil {
				return wire.Job{}, err
			}
			return wire.Job{Answer: func(context.Context) ([]byte, error) { return n.answerSuccessors(&b), nil }}, nil
		},
	}
}

// answerSuccessors tells as much as fits, successions first: who gets some asks again for what is behind them.
func (n *Node) answerSuccessors(req *successionRequestBody) []byte {
	resp := n.cfg.Successions.Successors(SuccessionRequest{req.Committee, req.Proposals, req.Held})
	b := successionResponseBody{Chosen: resp.Chosen, Start: resp.Start, Words: resp.Words}
	size := successionOverhead
	for _, w := range resp.Words {
		size += voteOverhead + len(w.Signature)
	}
	fit := func(from [][]byte) (some [][]byte) {
		for _, raw := range from {
			if size += len(raw) + wire.HeaderSize; size > wire.Succession.MaxResponse {
				break
			}
			some = append(some, raw)
		}
		return some
	}
	b.Successions = fit(resp.Successions)
	b.Proposals = fit(resp.Proposals)
	return wire.Encode(&b)
}

const (
	// successionOverhead bounds the bytes of a response beside its lists' contents.
	successionOverhead = 256
	// wordOverhead bounds the bytes of a word beside its signature: an index and headers.
	voteOverhead = 16
)
