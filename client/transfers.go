package client

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

const (
	// maxSpan is the largest number of blocks that one query reads.
	maxSpan = 2_048
	// quietBlocks is the number of blocks without a transfer after which the cursor is written.
	quietBlocks = 64
	// maxReceived is the number of transfers that are passed to the order book at once. New payments wait meanwhile, and a
	// busy payee reads thousands of transfers after a restart.
	maxReceived = 128
	// transferRetryDelay is the pause before blocks are read again after the node has failed.
	transferRetryDelay = 10 * time.Second
)

// transferReader passes the money that the client's accounts receive on the chain to the order book: ordinary transfers,
// and payments that no peer may have any more. The goroutine of run owns all fields except hints and status.
type transferReader struct {
	c       *Client
	hints   *transferHints
	status  atomic.Pointer[transferStatus]
	minimum map[common.Address]uint256.Int // the network's minimum amount, by token

	cursor
	stored  uint64 // the stored value of Next
	size    uint64 // blocks per query; reduced after the node was too slow
	failed  []span // missed blocks that wait for retryAt
	failure error  // the last error
	retryAt time.Time
	pruned  []span // missed blocks that require a restart with another node

	accounts []common.Address          // the accounts being read
	inactive map[common.Address]uint64 // accounts that only earlier runs had, as loadPayees returns them
	write    map[string][]byte         // entries to store together with the cursor
}

// transferStatus is the reader's progress after a step.
type transferStatus struct {
	unread  uint64          // first block that is still to be read; 0 before the chain was seen
	time    uint64          // of the block before it, or 0 if unknown
	pruned  bool            // earlier blocks could not be read
	finding *health.Finding // nil while healthy
}

// problem returns the text of the finding as an error, or nil.
func (s *transferStatus) problem() error {
	if s.finding == nil {
		return nil
	}
	return errors.New(s.finding.Text)
}

func newTransferReader(c *Client) (r *transferReader, err error) {
	r = &transferReader{c: c, hints: newTransferHints(c), minimum: minimumAmounts(c.cfg.Rules), size: maxSpan, write: make(map[string][]byte)}
	if r.cursor, err = loadCursor(c.cfg.Store, c.cfg.Now()); err != nil {
		return nil, err
	}
	r.publish(nil)
	r.inactive, err = loadPayees(c.cfg.Store)
	return r, err
}

// minimumAmounts returns the network's minimum amount of each token.
func minimumAmounts(rules *fastpay.Rules) map[common.Address]uint256.Int {
	minimum := make(map[common.Address]uint256.Int)
	for _, a := range rules.Assets() {
		minimum[a.Address] = a.MinAmount
	}
	return minimum
}

// run reads transfers until ctx ends or the store fails.
func (r *transferReader) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.hints.wake:
		}
		if err := r.step(ctx); err != nil {
			return err
		}
		r.publish(r.problem())
	}
}

func (r *transferReader) publish(finding *health.Finding) {
	s := &transferStatus{unread: r.Next, time: r.Time, pruned: len(r.pruned) > 0, finding: finding}
	if gaps := mergeSpans(slices.Concat(r.Missed, r.failed)...); len(gaps) > 0 {
		s.unread, s.time = gaps[0].First, 0
	}
	r.status.Store(s)
}

// step reads the missed blocks, and then the new ones.
func (r *transferReader) step(ctx context.Context) error {
	known, lastTime, paid, accounts := r.hints.take()
	if r.Next == 0 {
		if r.Next, r.failure = r.firstBlock(ctx, known.First); r.failure != nil {
			return ctx.Err() // retried at the next block
		}
	}
	r.addAccounts(accounts, known.Last)
	if known.Last >= known.First+r.size {
		known.First = known.Last + 1
	}
	if !r.c.cfg.Now().Before(r.retryAt) {
		r.Missed, r.failed = append(r.Missed, r.failed...), nil
	}
	r.Missed = mergeSpans(append(r.Missed, span{r.Next, known.First - 1})...)
	r.Next, r.Time = max(r.Next, known.First), 0
	for len(r.Missed) > 0 {
		found := r.readMissed(ctx)
		if err := errors.Join(r.save(found), ctx.Err()); err != nil {
			return err
		}
	}
	found := r.read(ctx, span{r.Next, known.Last}, paid)
	r.Next, r.Time = max(r.Next, known.Last+1), lastTime
	if len(found) == 0 && len(r.write) == 0 && r.Next < r.stored+quietBlocks {
		return nil
	}
	return r.save(found)
}

// firstBlock returns the block at which a new cursor starts. That is the present block, unless a request was created
// before the client first saw the chain, because that request may already have been paid.
func (r *transferReader) firstBlock(ctx context.Context, present uint64) (first uint64, err error) {
	made := slices.DeleteFunc(r.c.requests.List(), func(k KeptRequest) bool { return k.Made.UnixMicro() < int64(r.Opened) })
	if len(made) == 0 {
		return present, nil
	}
	oldest := made[len(made)-1].Made.Unix()
	found := sort.Search(int(present), func(number int) bool {
		if err != nil {
			return true
		}
		header, failure := r.c.cfg.Transfers.HeaderByNumber(ctx, uint64(number))
		if !tempo.IsAbsent(failure) { // a block that the node has pruned is an old one
			err = failure
		}
		return int64(header.Time) >= oldest
	})
	if err != nil {
		return 0, err
	}
	return max(1, uint64(found)), nil
}

// addAccounts starts reading for new accounts. For an account of an earlier run, it resumes where that run stopped.
func (r *transferReader) addAccounts(accounts []common.Address, final uint64) {
	added := accounts[len(r.accounts):]
	if r.accounts = accounts; len(added) == 0 {
		return
	}
	unread := r.Next
	if len(r.Missed) > 0 {
		unread = r.Missed[0].First
	}
	for _, account := range added {
		first, known := r.inactive[account]
		if first > 0 {
			r.Missed = append(r.Missed, span{first, final})
		}
		if first > 0 || !known {
			r.write[payeeKey(account)] = rlp.AppendUint64(nil, 0)
		}
		delete(r.inactive, account)
	}
	for account, first := range r.inactive {
		if first == 0 {
			r.inactive[account], r.write[payeeKey(account)] = unread, rlp.AppendUint64(nil, unread)
		}
	}
}

// readMissed reads the oldest of the missed blocks.
func (r *transferReader) readMissed(ctx context.Context) []orders.Received {
	s := r.Missed[0]
	s.Last = min(s.Last, s.First+r.size-1)
	r.Missed[0].First = s.Last + 1
	r.Missed = mergeSpans(r.Missed...)
	keeps, err := r.c.cfg.Transfers.KeepsLogs(ctx, s.First, s.Last)
	if err != nil {
		r.fail(s, err)
		return nil
	}
	if !keeps {
		r.pruned = mergeSpans(append(r.pruned, s)...)
	}
	return r.read(ctx, s, r.accounts) // a pruning node may still have the newer blocks
}

// read returns the transfers in a span that become orders. If the node fails, the span is retried later.
func (r *transferReader) read(ctx context.Context, s span, payees []common.Address) (found []orders.Received) {
	if len(payees) == 0 {
		return nil
	}
	all, err := r.c.cfg.Transfers.Received(ctx, tempo.ReceivedFilter{
		Payees: payees, Tokens: slices.Collect(maps.Keys(r.minimum)), First: s.First, Last: s.Last, InVault: true,
	})
	if err != nil {
		r.fail(s, err)
		return nil
	}
	r.size = min(maxSpan, r.size+r.size/4+1)
	for _, t := range all {
		if r.c.accounts.signer(t.From) != nil {
			r.c.metrics.transfersIgnored.Inc()
			continue
		}
		received := orders.Received{
			Transfer: orders.Transfer{TxHash: t.TxHash, LogIndex: t.LogIndex, Block: t.Block.Number, Memo: t.Memo},
			Payer:    t.From, Payee: t.To, Asset: t.Token, Amount: &t.Amount, Time: t.Block.Time, BelowMinimum: t.Amount.Lt(new(r.minimum[t.Token])),
		}
		if lane, ok := r.c.cfg.Rules.LaneOf(t.Sender, t.NonceKey); ok && lane.Asset == t.Token {
			received.Seq = &t.Nonce
		}
		found = append(found, received)
	}
	return found
}

// fail postpones a span that could not be read, and all missed blocks if the node is unreachable.
func (r *transferReader) fail(s span, err error) {
	if errors.Is(err, tempo.ErrUnreachable) {
		r.failed, r.Missed, r.size = append(r.failed, r.Missed...), nil, max(1, r.size/2)
	}
	r.failed, r.failure = mergeSpans(append(r.failed, s)...), err
	if now := r.c.cfg.Now(); !now.Before(r.retryAt) {
		r.retryAt = now.Add(transferRetryDelay)
	}
}

// save records transfers as orders, and stores the cursor with the last of them.
func (r *transferReader) save(found []orders.Received) (err error) {
	if err := r.c.replica.Save(); err != nil { // the cursor has skipped payments that the Board holds, so those must be stored first
		return err
	}
	write, durable := r.write, len(found) > 0 || len(r.write) > 0
	r.write, r.stored = make(map[string][]byte), r.Next
	write[storekey.ClientTransferTime] = binary.BigEndian.AppendUint64(nil, r.Time)
	write[storekey.ClientTransferCursor], err = rlp.EncodeToBytes(&cursor{r.Opened, r.Next, mergeSpans(slices.Concat(r.Missed, r.failed, r.pruned)...), r.Time})
	if err != nil {
		return err
	}
	for ; len(found) > maxReceived; found = found[maxReceived:] {
		if err := r.c.orders.Receive(found[:maxReceived], nil); err != nil {
			return err
		}
	}
	if durable {
		return r.c.orders.Receive(found, write)
	}
	return r.c.cfg.Store.Put(write, false) // after a crash the blocks are read again
}

// problem describes the blocks that could not be read, or returns nil.
func (r *transferReader) problem() *health.Finding {
	const lookAtNode = "check the chain node: nothing is lost, and this peer keeps retrying"
	var f health.Finding
	switch {
	case len(r.pruned) > 0:
		f = health.Bad(health.Degraded, "start this peer once with a chain.rpc that keeps all receipts: it then reads those blocks",
			"transfers in blocks %d to %d may be missing from the orders: the node has pruned their receipts", r.pruned[0].First, r.pruned[len(r.pruned)-1].Last)
	case len(r.failed) > 0:
		f = health.Bad(health.Degraded, lookAtNode, "transfers in blocks %d to %d have not been read yet: %v", r.failed[0].First, r.failed[len(r.failed)-1].Last, r.failure)
	case r.Next == 0:
		f = health.Bad(health.Degraded, lookAtNode, "no transfers have been read yet: %v", r.failure)
	default:
		return nil
	}
	return &f
}

// health fails if transfers may be missing from the orders.
func (r *transferReader) health(health.Severity) health.Finding {
	if f := r.status.Load().finding; f != nil {
		return *f
	}
	return health.Good("transfers on the chain are being recorded as orders")
}
