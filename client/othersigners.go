package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// ErrRival means that an account has signed a payment that this wallet did not make: another program has its key, or a
// copy of this wallet is running. If both sign for the same slot, the account is locked until both payments expire.
var ErrRival = walletapi.ErrRival

// signerGuard stops the wallet from paying from an account once another wallet has signed with the same key. Payments
// that existed before the wallet started count as history: they are tolerated, and the wallet adopts the pending ones.
// It is safe for concurrent use.
type signerGuard struct {
	client *Client
	source historySource

	mu           wake.Mutex // guards the fields below
	historyKnown bool
	historyEnd   uint64                        // finalized block when the history became known; payments settled up to it are history
	historyTime  uint64                        // chain time of that block
	uncertified  []fastpay.ID                  // payments of the history that have yet to be adopted
	added        map[common.Address]bool       // added accounts whose history is not known yet
	accepted     map[fastpay.ID]bool           // other wallets' payments that were pending at that time, or that the owner has acknowledged
	version      uint64                        // Board version of the last scan
	found        map[common.Address]fastpay.ID // by account, the first payment of another wallet
}

// historySource reports which validators have sent everything that they hold for the wallet's accounts; see
// [replica.Replica.Heard].
type historySource interface {
	Heard(quorum bool) bool
	AwaitMembers(ctx context.Context, quorum bool) error
	AwaitAccount(ctx context.Context, account common.Address) error
}

// newSignerGuard returns a guard with the findings of earlier runs.
func newSignerGuard(c *Client) (*signerGuard, error) {
	r := &signerGuard{client: c, source: c.replica, added: make(map[common.Address]bool), accepted: make(map[fastpay.ID]bool), found: make(map[common.Address]fastpay.ID)}
	err := c.cfg.Store.Each([]byte{storekey.ClientOtherSigner}, func(key, value []byte) error {
		if len(key) != 1+common.AddressLength || len(value) != len(fastpay.ID{}) {
			return errors.New("store is damaged: invalid record of another wallet's payment")
		}
		r.found[common.Address(key[1:])] = fastpay.ID(value)
		return nil
	})
	return r, err
}

// markAdded marks accounts whose history has yet to be checked.
func (r *signerGuard) markAdded(accounts []common.Address) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range accounts {
		r.added[a] = true
	}
}

// ready reports whether awaitHistoryOf can be skipped.
func (r *signerGuard) ready(account common.Address) bool {
	r.mu.Lock()
	known := r.historyKnown && !r.added[account]
	r.mu.Unlock()
	return known && r.source.Heard(false)
}

// offlineWait is how long a wallet without connected validators waits for one that could report other wallets'
// payments. It then signs anyway, and the payment proceeds when the validators are back.
const offlineWait = 3 * time.Second

// awaitValidator waits at most offlineWait until the wallet has caught up with a connected validator. Only the end of
// ctx is an error.
func (r *signerGuard) awaitValidator(ctx context.Context) error {
	waiting, cancel := context.WithTimeout(ctx, offlineWait)
	defer cancel()
	if err := r.source.AwaitMembers(waiting, false); err != nil {
		return ctx.Err()
	}
	return nil
}

// awaitHistory waits until a quorum has reported what the accounts have signed. New payments build on that history,
// whoever created it. After the first time, one connected validator is enough to report other wallets' payments.
func (r *signerGuard) awaitHistory(ctx context.Context) error {
	r.mu.Lock()
	known := r.historyKnown
	r.mu.Unlock()
	if known {
		return r.awaitValidator(ctx)
	}
	if err := r.source.AwaitMembers(ctx, true); err != nil {
		return fmt.Errorf("nothing was signed: too few validators are connected to check the account's history: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.historyKnown {
		r.historyKnown = true
		r.acceptKnown()
	}
	return nil
}

// awaitHistoryOf is awaitHistory for one account, which may have been added after the start.
func (r *signerGuard) awaitHistoryOf(ctx context.Context, account common.Address) error {
	if err := r.awaitHistory(ctx); err != nil {
		return err
	}
	r.mu.Lock()
	added := r.added[account]
	r.mu.Unlock()
	if !added {
		return nil
	}
	if err := r.source.AwaitAccount(ctx, account); err != nil {
		return fmt.Errorf("nothing was signed: too few validators have reported the added account's history: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.added, account)
	r.client.replica.Read(func(b *fastpay.Board) {
		for _, id := range b.Account(account, b.Len()) {
			if i, held := b.Item(id); held && r.foreign(i) {
				r.accept(i)
			}
		}
	})
	return nil
}

// acceptKnown treats all payments that are known now as history. The caller holds mu.
func (r *signerGuard) acceptKnown() {
	r.client.replica.Read(func(b *fastpay.Board) {
		r.historyEnd, r.historyTime = b.Finalized().Number, b.Finalized().Time
		b.Changes(0, func(i fastpay.Item) {
			if r.foreign(i) {
				r.accept(i)
			}
		})
		r.version = b.Version()
	})
}

// accept treats a payment as history. The caller holds mu.
func (r *signerGuard) accept(i fastpay.Item) {
	r.accepted[i.ID()] = true
	if _, used := i.Landed(); !used && !i.Proved() {
		r.uncertified = append(r.uncertified, i.ID())
	}
}

// run waits for the history and adopts its pending payments.
func (r *signerGuard) run(ctx context.Context) error {
	if err := r.awaitHistory(ctx); err != nil {
		return err
	}
	return r.adoptPending(ctx)
}

// adoptPending continues the uncertified payments of the history as if this wallet had signed them.
func (r *signerGuard) adoptPending(ctx context.Context) error {
	if len(r.toAdopt(0)) == 0 {
		return nil
	}
	turn, err := r.client.planner.Take(ctx)
	if err != nil {
		return err
	}
	defer turn.Release()
	ids := r.toAdopt(0) // another call may have had the turn first
	adopted, err := turn.Adopt(ctx, ids)
	r.client.sender.Add(adopted, false)
	if err == nil {
		r.toAdopt(len(ids))
	}
	return err
}

// toAdopt drops the first payments that wait for adoption, and returns the others.
func (r *signerGuard) toAdopt(done int) []fastpay.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.uncertified = r.uncertified[done:]
	return r.uncertified
}

// lateHistory reports whether a foreign payment belongs to the history although no quorum has reported it. That is so
// for a predecessor of a payment of the history, and for an old payment for which only other validators have
// voted. The caller holds mu.
func (r *signerGuard) lateHistory(b *fastpay.Board, i fastpay.Item) bool {
	if !i.Proved() && i.Votes() > 0 && r.client.planner.PlannedBefore(i.Tx(), r.historyTime) {
		return true
	}
	id := i.ID()
	for _, next := range b.LaneFrom(i.Tx().LaneID(), i.Tx().Seq()+1, b.Len()) {
		if tx, _ := b.Tx(next); tx.Envelope().Prev == id {
			if id = next; r.accepted[id] {
				return true
			}
		}
	}
	return false
}

// foreign reports whether a payment comes from one of the accounts, was not made by this wallet, and is not history.
func (r *signerGuard) foreign(i fastpay.Item) bool {
	if from := i.Tx().Sender(); r.client.accounts.signer(from) == nil || r.added[from] || i.Promised() || r.accepted[i.ID()] {
		return false
	}
	at, used := i.Landed()
	return (!used || at.Number > r.historyEnd) && !replica.Returned(i)
}

// scan records new payments of other wallets. It must run before the Board can evict them.
func (r *signerGuard) scan() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	detected := make(map[common.Address]fastpay.ID)
	r.client.replica.Read(func(b *fastpay.Board) {
		if !r.historyKnown {
			return // the payments that arrive now are the history
		}
		b.Changes(r.version, func(i fastpay.Item) {
			switch from := i.Tx().Sender(); {
			case !r.foreign(i) || r.found[from] != (fastpay.ID{}):
			case r.lateHistory(b, i):
				r.accept(i)
			default:
				detected[from] = i.ID()
			}
		})
		r.version = b.Version()
	})
	if len(detected) == 0 {
		return nil
	}
	w := r.client.cfg.Store.NewWrite()
	for from, id := range detected {
		r.found[from] = id
		if err := w.Set(otherSignerKey(from), id[:]); err != nil {
			return err
		}
		logger.Errorw("another wallet pays from an account, this wallet has stopped paying from it", "account", from, "tx", id)
	}
	return r.client.cfg.Store.Commit(w, true)
}

// check scans for new payments of other wallets, and returns ErrRival if the account has one.
func (r *signerGuard) check(account common.Address) error {
	if err := r.scan(); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if id, found := r.found[account]; found {
		return fmt.Errorf("%w: payment %s of %s was not made here, so another program or a copy of this wallet uses its key. "+
			"Nothing was signed, because two signers could lock the account", ErrRival, id, account)
	}
	return nil
}

func otherSignerKey(account common.Address) []byte {
	return append([]byte{storekey.ClientOtherSigner}, account[:]...)
}

// Rival returns a payment that another wallet has made from one of this wallet's accounts since the last
// [Client.Resume].
func (c *Client) Rival(account common.Address) (id fastpay.ID, found bool) {
	if err := c.guard.scan(); err != nil {
		logger.Errorw("storing another wallet's payment failed", "error", err)
	}
	c.guard.mu.Lock()
	defer c.guard.mu.Unlock()
	id, found = c.guard.found[account]
	return id, found
}

// Acknowledge declares that the owner has signed a payment elsewhere, so that this payment does not cause [ErrRival] in
// this run. Call it before the payment is sent. The caller must ensure that the wallet does not sign for the same slot.
func (c *Client) Acknowledge(id fastpay.ID) {
	c.guard.mu.Lock()
	defer c.guard.mu.Unlock()
	c.guard.accepted[id] = true
}

// Resume lets an account pay again after [ErrRival]. The caller must ensure that the other wallet has stopped paying.
func (c *Client) Resume(account common.Address) error {
	if err := c.checkAccount(account); err != nil {
		return err
	}
	r := c.guard
	if err := r.scan(); err != nil {
		return err // the scan first records the findings for other accounts, which acceptKnown would hide
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := c.cfg.Store.Put(map[string][]byte{string(otherSignerKey(account)): nil}, true); err != nil {
		return err
	}
	r.acceptKnown()
	delete(r.found, account)
	return nil
}
