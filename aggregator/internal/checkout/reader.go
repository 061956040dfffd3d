package checkout

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"golang.org/x/sync/semaphore"
)

const (
	// maxSearches bounds the requests that search the archive at once.
	maxSearches = 4
	// The first search for a note returns at most fewPayments. If there are more, each stage is searched for at most
	// maxPayments.
	fewPayments, maxPayments = 32, 128
	// A request waits for the chain node for transferWait, or for paidTransferWait if payments already cover it.
	transferWait, paidTransferWait = 10 * time.Second, 100 * time.Millisecond
)

// Reasons for [Status.Incomplete], in addition to the errors of [Transfers].
var (
	ErrReading = errors.New("the aggregator is still reading earlier blocks")
	ErrTooMany = errors.New("too many payments have this note")
)

// Request holds the terms of a payment request.
type Request struct {
	Payee, Asset    common.Address
	Amount, Minimum uint256.Int // the requested amount, and the network's minimum amount
	Note            string
	// Payment identifies the payment for a request that has no note. It may be zero.
	Payment fastpay.ID
	Since   time.Time // earlier payments belong to an earlier request
	Expires time.Time // zero for never
}

// View is the aggregator's current view of the network.
type View struct {
	Now               time.Time
	Finalized, Latest fastpay.Block
	Quorum            bool // the reachable validators can certify a payment
}

// Search selects an account's payments with a note.
type Search struct {
	Account common.Address
	Note    common.Hash
	Since   time.Time
	Stage   fastpay.Stage // empty for all
	Limit   int
}

// Archive provides payments.
type Archive interface {
	Payment(id fastpay.ID) (document.Payment, bool, error)
	// Search returns the newest matches. more is set if there may be others.
	Search(s Search) (found []document.Payment, more bool, err error)
}

// Transfers provides ordinary transfers. [received.Counter] implements it.
type Transfers interface {
	List(ctx context.Context, q received.Query, finalized, latest fastpay.Block) (found []received.Transfer, complete bool, err error)
}

// Reader computes the status of requests. It is safe for concurrent use.
type Reader struct {
	archive   Archive
	transfers Transfers
	searching *semaphore.Weighted
}

// NewReader returns a reader.
func NewReader(archive Archive, transfers Transfers) *Reader {
	return &Reader{archive, transfers, semaphore.NewWeighted(maxSearches)}
}

// Status returns the status of a request. The error comes from the archive or from ctx. If the chain node fails, the
// status is incomplete instead, because payments count without it.
func (r *Reader) Status(ctx context.Context, req *Request, v *View) (Status, error) {
	entries, more, err := r.payments(ctx, req, v)
	if err != nil {
		return Status{}, err
	}
	totals := invoice.Totals{Amount: req.Amount, Expired: !req.Expires.IsZero() && !v.Now.Before(req.Expires)}
	status := replay(totals, req.Minimum, entries)
	if req.Note == "" {
		return status, nil
	}
	wait := transferWait
	if status.State() == invoice.Paid {
		wait = paidTransferWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	q := received.Query{Payee: req.Payee, Asset: req.Asset, Memos: invoice.Memos(req.Note), Least: req.Minimum, Since: uint64(max(req.Since.Unix(), 0))}
	transfers, complete, err := r.transfers.List(ctx, q, v.Finalized, v.Latest)
	for i := range transfers {
		entries = append(entries, transferEntry(&transfers[i]))
	}
	status = replay(totals, req.Minimum, entries)
	switch {
	case more:
		status.Incomplete = ErrTooMany
	case !complete:
		status.Incomplete = cmp.Or(err, ErrReading)
	}
	return status, nil
}

// payments returns the payments and refunds of a request. more is set if some may be missing.
func (r *Reader) payments(ctx context.Context, req *Request, v *View) (entries []Entry, more bool, err error) {
	if err := r.searching.Acquire(ctx, 1); err != nil {
		return nil, false, err
	}
	defer r.searching.Release(1)
	for _, kind := range []Kind{Payment, Refund} {
		found, cut, err := r.find(req, kind)
		if err != nil {
			return nil, false, err
		}
		more = more || cut
		for _, p := range found {
			// A payment from the payee to itself, such as a withdrawal from a vault, is neither a sale nor a refund.
			incoming, outgoing := common.HexToAddress(p.To) == req.Payee, common.HexToAddress(p.From) == req.Payee
			if incoming == outgoing || incoming != (kind == Payment) || common.HexToAddress(p.Asset) != req.Asset {
				continue
			}
			e, err := paymentEntry(kind, &p, v)
			if err != nil {
				return nil, false, err
			}
			if !e.Time.Before(req.Since) {
				entries = append(entries, e)
			}
		}
	}
	return entries, more, nil
}

// find returns the candidates for one kind of entry.
func (r *Reader) find(req *Request, kind Kind) (found []document.Payment, more bool, err error) {
	switch {
	case req.Note != "" && kind == Payment:
		return r.search(req, req.Note)
	case req.Note != "":
		return r.search(req, invoice.RefundNote(req.Note))
	case kind == Payment:
		if p, known, err := r.archive.Payment(req.Payment); known || err != nil {
			return []document.Payment{p}, false, err
		}
	}
	return nil, false, nil
}

// search returns the payee's payments with a note. If there are many, it returns only those with votes that have not
// failed, so that a flood of unfunded payments cannot hide a real one.
func (r *Reader) search(req *Request, note string) (found []document.Payment, more bool, err error) {
	s := Search{Account: req.Payee, Note: fastpay.NoteHash(note), Since: req.Since, Limit: fewPayments}
	if found, more, err = r.archive.Search(s); !more || err != nil {
		return found, false, err
	}
	found, more, s.Limit = nil, false, maxPayments
	positions := make(map[string]int)
	for _, s.Stage = range fastpay.Stages() { // in ascending order, so that a payment that advances meanwhile is found
		if s.Stage.BadEnd() {
			continue
		}
		page, cut, err := r.archive.Search(s)
		if err != nil {
			return nil, false, err
		}
		more = more || cut
		for _, p := range page {
			if at, seen := positions[p.TxID]; seen {
				found[at] = p
			} else {
				positions[p.TxID], found = len(found), append(found, p)
			}
		}
	}
	return found, more, nil
}
