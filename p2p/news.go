package p2p

import (
	"encoding/binary"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// NewsSink is the [Sink] of a wallet: a client that hears of its own accounts alone. Full
// peers tell it of the accounts that it follows (see [Node.Follow]); others' payments and
// votes do not come to it by gossip.
type NewsSink interface {
	Sink
	// News takes what a peer tells. It is called concurrently, for one peer one call after
	// the other: while it runs, what that peer says next waits there.
	News(from PeerInfo, news News)
}

// News is what a full peer tells of followed accounts. All of it verifies; what was told
// before, by this peer or another, comes again.
type News struct {
	Payments []*fastpay.Tx      // to the accounts, and some that they sent
	Votes    []*fastpay.Excerpt // for payments from and to them
	Refusals []Refusal          // of payments from them
	// Missed counts payments that the peer did not tell of, since this node was too slow:
	// sync has them.
	Missed uint64
	// Begins says that the peer tells of what comes from now on: sync has what was before. After
	// Ends it tells nothing until it begins again.
	Begins, Ends bool
	// Grown says that the peer tells of more accounts than before: of these too, sync has what was before.
	Grown bool
}

// Refusal is a peer's word that it does not vote for a payment. It counts only from a peer
// that has proved a member's key.
type Refusal struct {
	ID     fastpay.ID
	Tx     *fastpay.Tx // in News nil if the node does not hold it, see [Config.Held]
	Reject fastpay.Reject
}

// Messages of the follow stream (section 3), which stays open. The follower sends
//
//	[[account20 …], relay]
//
// with accounts to add to those that it follows, and whether it wants the votes of all
// members and not only the peer's own. The peer sends
//
//	[[fastpay_tx …], [excerpt …], [[tx_id32, code, text, retryable] …], missed, accounts]
//
// at once after each of these and whenever there is news. accounts is how many it tells the
// follower of.

// followFrame is the number of accounts that fit into one request.
const followFrame = 8192

// followBody is the RLP form of what a follower sends.
type followBody struct {
	Accounts []common.Address
	Relay    bool
	Further  extensionFields `rlp:"tail"`
}

// refusalBody is the RLP form of a refusal in News.
type refusalBody struct {
	ID        fastpay.ID
	Code      string
	Text      string
	Retryable bool
	Further   extensionFields `rlp:"tail"`
}

// newsParts are the encoded parts of a message to a follower.
type newsParts struct {
	payments [][]byte
	votes    [][]byte
	refusals []*Refusal
	missed   uint64
	accounts uint64
}

// frame returns the message with its length in front.
func (p *newsParts) frame() []byte {
	w := rlp.NewEncoderBuffer(nil)
	all := w.List()
	for _, values := range [][][]byte{p.payments, p.votes} {
		list := w.List()
		for _, v := range values {
			_, _ = w.Write(v) // a buffer takes everything
		}
		w.ListEnd(list)
	}
	list := w.List()
	for _, r := range p.refusals {
		body := newRejectBody(&r.Reject)
		_, _ = w.Write(wire.Encode(&refusalBody{ID: r.Tx.ID(), Code: body.Code, Text: body.Text, Retryable: body.Retryable}))
	}
	w.ListEnd(list)
	w.WriteUint64(p.missed)
	w.WriteUint64(p.accounts)
	w.ListEnd(all)
	frame := w.AppendToBytes(make([]byte, wire.HeaderSize, wire.HeaderSize+w.Size()))
	_ = w.Flush() // gives the buffer back
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-wire.HeaderSize))
	return frame
}

// newsReader reads what peers tell this node.
type newsReader struct {
	verify  *verifier
	held    fastpay.Memory                              // may be nil
	matches func(sender, recipient common.Address) bool // whether a payment is of a followed account
}

// read verifies a message. What an honest peer may send and is of no use here is left out
// and counted. An error, which wraps errFrame, says that no honest peer sent it.
func (r *newsReader) read(data []byte) (news News, accounts uint64, dropped int, err error) {
	fields, rest, err := rlp.SplitList(data)
	if err == nil && len(rest) > 0 {
		err = rlp.ErrMoreThanOneValue
	}
	var lists [3][]rlp.RawValue
	for i := range lists {
		if err == nil {
			_, _, rest, err = rlp.Split(fields)
		}
		if err != nil {
			return News{}, 0, 0, fmt.Errorf("%w: account update: %w", wire.ErrMalformed, err)
		}
		if lists[i], err = wire.SplitList("list in an account update", fields[:len(fields)-len(rest)], len(fields)); err != nil {
			return News{}, 0, 0, err
		}
		fields = rest
	}
	if news.Missed, fields, err = rlp.SplitUint64(fields); err == nil {
		accounts, _, err = rlp.SplitUint64(fields)
	}
	if err != nil {
		return News{}, 0, 0, fmt.Errorf("%w: account update: %w", wire.ErrMalformed, err)
	}
	payments, votes, refusals := lists[0], lists[1], lists[2]
	txs, excerpts := make([]*fastpay.Tx, len(payments)), make([]*fastpay.Excerpt, len(votes))
	errs := make([]error, len(payments)+len(votes))
	r.verify.cores.Each(len(errs), func(i int) {
		if i < len(payments) {
			txs[i], errs[i] = r.verify.tx(payments[i])
		} else {
			excerpts[i-len(payments)], errs[i] = r.verify.ParseExcerpt(votes[i-len(payments)])
		}
	})
	for i, err := range errs {
		switch {
		case fastpay.Classify(err).Verdict == fastpay.VerdictReject:
			return News{}, 0, 0, fmt.Errorf("%w: account update: %w", wire.ErrMalformed, err)
		case err != nil: // of a committee, say, that only the peer knows
			dropped++
		case i >= len(payments):
			news.Votes = append(news.Votes, excerpts[i-len(payments)])
		case r.matches(txs[i].Sender(), txs[i].Recipient()):
			news.Payments = append(news.Payments, txs[i])
		default:
			dropped++
		}
	}
	for _, raw := range refusals {
		refusal, err := r.refusal(raw)
		if err != nil {
			return News{}, 0, 0, err
		}
		news.Refusals = append(news.Refusals, refusal)
	}
	return news, accounts, dropped, nil
}

func (r *newsReader) refusal(raw []byte) (Refusal, error) {
	var b refusalBody
	if err := wire.Decode("refusal", raw, &b); err != nil {
		return Refusal{}, err
	}
	body := rejectBody{Code: b.Code, Text: b.Text, Retryable: b.Retryable}
	reject, err := body.reject()
	if err != nil {
		return Refusal{}, err
	}
	refusal := Refusal{ID: b.ID, Reject: *reject}
	if r.held != nil {
		refusal.Tx, _ = r.held.Tx(b.ID)
	}
	return refusal, nil
}

// empty reports whether there is nothing in it.
func (n *News) empty() bool {
	return len(n.Payments) == 0 && len(n.Votes) == 0 && len(n.Refusals) == 0 && n.Missed == 0
}
