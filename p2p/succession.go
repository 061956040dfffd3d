package p2p

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// SuccessionRequest requests the committees that come after a given one.
type SuccessionRequest struct {
	Committee common.Hash   // the newest committee that the requester knows
	Proposals bool          // also return the proposals for its successor
	Held      []common.Hash // proposals that the requester already has, at most [fastpay.MaxMembers]
}

// SuccessionResponse holds a peer's data on later committees. It has not been verified.
type SuccessionResponse struct {
	Successions [][]byte       // encoded [fastpay.Succession] values, each continuing the previous one
	Proposals   [][]byte       // encoded [fastpay.Proposal] values
	Chosen      common.Hash    // the proposal that a validator has seen chosen on the chain; zero if none
	Start       uint64         // when the chosen committee becomes active
	Words       []fastpay.Word // succession votes for the chosen proposal, by signer
}

// SuccessionResponder serves succession requests. It must not block.
type SuccessionResponder interface {
	Successors(req SuccessionRequest) SuccessionResponse
}

// successionRate limits each peer. During a committee change, all peers poll a few times a second.
var successionRate = Rate{PerSecond: 10, Burst: 40}

const successionTimeout = 10 * time.Second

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

// Successors requests later committees from a connected peer. The error wraps one of the request errors or the
// context's error. It is [ErrUnsupported] if the peer's version does not support successions.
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

func (n *Node) successionsService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Succession, Limiter: n.limiter("succession", successionRate), Timeout: successionTimeout,
		Accept: func(_ PeerID, request []byte) (wire.Job, error) {
			var b successionRequestBody
			if err := wire.Decode("succession request", request, &b); err != nil {
				return wire.Job{}, err
			}
			return wire.Job{Answer: func(context.Context) ([]byte, error) { return n.answerSuccessors(&b), nil }}, nil
		},
	}
}

// answerSuccessors encodes as much as fits into a response, successions first. The requester fetches the rest with its
// next request.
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
	// successionOverhead is an upper bound on the size of a response without the contents of its lists.
	successionOverhead = 256
	// voteOverhead is an upper bound on the size of a succession vote without its signature.
	voteOverhead = 16
)
