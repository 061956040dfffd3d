package p2p

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	pool "github.com/libp2p/go-buffer-pool"
)

// NewsSink is the [Sink] of a wallet. A client with such a sink does not receive payments and votes by gossip. Instead,
// full peers send it updates for the accounts that it subscribes to with [Node.Follow].
type NewsSink interface {
	Sink
	// News handles an update. Calls for different peers are concurrent. Calls for one peer are sequential, and that
	// peer queues further updates in the meantime.
	News(from PeerInfo, news News)
}

// News is a full peer's update about subscribed accounts. Its contents have been verified, but may repeat earlier
// updates from this peer or another.
type News struct {
	Payments []*fastpay.Tx      // payments to the accounts, and some from them
	Votes    []*fastpay.Excerpt // votes for payments from and to the accounts
	Refusals []Refusal          // rejections of payments from the accounts
	// Missed counts the payments that the peer dropped because this node read too slowly. Fetch them by sync.
	Missed uint64
	// Begins means that the peer sends updates from now on; fetch earlier ones by sync. Ends means that it sends no
	// more until the next Begins.
	Begins, Ends bool
	// Grown means that the peer has confirmed additional accounts. Fetch their earlier payments by sync.
	Grown bool
}

// Refusal is a peer's unsigned statement that it rejects a payment. It counts only if the peer has proved a vote key.
type Refusal struct {
	ID     fastpay.ID
	Tx     *fastpay.Tx // in News, nil if [Config.Held] does not have the payment
	Reject fastpay.Reject
}

// The follow stream (docs/formats.md) stays open. The wallet sends
//
//	[[account20 …], relay, escapes]
//
// to subscribe to more accounts. If relay is set, it receives the votes of all validators, not only the peer's own.
// Only if escapes is set does it receive payments with [fastpay.Tx.HasEscapes]: earlier releases, which omit the field,
// would close the stream. The peer sends
//
//	[[fastpay_tx …], [excerpt …], [[tx_id32, code, text, retryable] …], missed, accounts]
//
// in response to each such message and whenever it has updates. accounts is the number of accepted subscriptions.

// followFrame is the number of accounts that fit into one request.
const followFrame = 8192

// followBody is the RLP form of a wallet's message.
type followBody struct {
	Accounts []common.Address
	Relay    bool
	Escapes  bool            `rlp:"optional"`
	Further  extensionFields `rlp:"tail"`
}

// refusalBody is the RLP form of a Refusal.
type refusalBody struct {
	ID        fastpay.ID
	Code      string
	Text      string
	Retryable bool
	Further   extensionFields `rlp:"tail"`
}

// newsParts holds the parts of a message to a wallet.
type newsParts struct {
	updates  []update
	missed   uint64
	accounts uint64
}

// usualItem is a size that nearly all encoded payments and excerpts stay below.
const usualItem = 8 << 10

// frame returns the message with its length prefix, in a buffer that the caller may return to the pool.
func (p *newsParts) frame() []byte {
	w, scratch := rlp.NewEncoderBuffer(nil), pool.Get(usualItem)
	defer pool.Put(scratch)
	all := w.List()
	list := w.List()
	for _, u := range p.updates {
		if u.tx != nil {
			_, _ = w.Write(u.tx.AppendTo(scratch[:0])) // writing to a buffer cannot fail
		}
	}
	w.ListEnd(list)
	list = w.List()
	for _, u := range p.updates {
		if u.votes != nil {
			_, _ = w.Write(u.votes.AppendTo(scratch[:0]))
		}
	}
	w.ListEnd(list)
	list = w.List()
	for _, u := range p.updates {
		if r := u.refusal; r != nil {
			body := newRejectBody(&r.Reject)
			_, _ = w.Write(wire.Encode(&refusalBody{ID: r.Tx.ID(), Code: body.Code, Text: body.Text, Retryable: body.Retryable}))
		}
	}
	w.ListEnd(list)
	w.WriteUint64(p.missed)
	w.WriteUint64(p.accounts)
	w.ListEnd(all)
	frame := w.AppendToBytes(pool.Get(wire.HeaderSize + w.Size())[:wire.HeaderSize])
	_ = w.Flush() // returns the buffer to its pool
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-wire.HeaderSize))
	return frame
}

// newsReader decodes the updates that a wallet receives.
type newsReader struct {
	verify  *verifier
	held    fastpay.Memory                              // may be nil
	matches func(sender, recipient common.Address) bool // reports whether a payment involves a subscribed account
}

// read decodes and verifies a message. It drops and counts items that an honest peer could have sent but this node
// cannot use. An error wraps wire.ErrMalformed and means that the peer is faulty.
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
	started, excerpts := make([]*verification, len(payments)), make([]*fastpay.Excerpt, len(votes))
	errs := make([]error, len(payments)+len(votes))
	r.verify.cores.Each(len(errs), func(i int) {
		if i < len(payments) {
			started[i] = r.verify.start(payments[i])
		} else {
			excerpts[i-len(payments)], errs[i] = r.verify.ParseExcerpt(votes[i-len(payments)])
		}
	})
	news.Payments = slices.Grow(news.Payments, len(payments))
	for i, err := range errs {
		var tx *fastpay.Tx
		if i < len(payments) {
			tx, err = r.verify.result(started[i], payments[i])
		}
		switch {
		case fastpay.Classify(err).Verdict == fastpay.VerdictReject:
			return News{}, 0, 0, fmt.Errorf("%w: account update: %w", wire.ErrMalformed, err)
		case err != nil: // for example, a committee that only the peer knows
			dropped++
		case i >= len(payments):
			news.Votes = append(news.Votes, excerpts[i-len(payments)])
		case r.matches(tx.Sender(), tx.Recipient()):
			news.Payments = append(news.Payments, tx)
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

func (n *News) empty() bool {
	return len(n.Payments) == 0 && len(n.Votes) == 0 && len(n.Refusals) == 0 && n.Missed == 0
}
