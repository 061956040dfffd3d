package client

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// closureSyncDelay lets several QCs share one disk sync.
	closureSyncDelay = 50 * time.Millisecond
	// maxKeptClosure limits how many unverified payments are visited for one incoming payment.
	maxKeptClosure = 1_024
)

// closureKeeper finds certified incoming payments that depend on a payment whose QC is missing. The goroutine of
// keepClosures owns it. Its maps are no larger than the Board.
type closureKeeper struct {
	c          *Client
	cursor     uint64                   // Board version of the last scan
	incomplete map[fastpay.ID]time.Time // time of the last fetch
	block      common.Hash              // latest block
	verified   map[fastpay.ID]bool      // payments whose closure was found complete since that block
}

// keepClosures fetches and stores the QCs of all payments on which incoming payments depend, regardless of the
// acceptance policy. A payee in a vault needs them to settle alone, and by then no validator may be available.
func (c *Client) keepClosures(ctx context.Context) error {
	k := closureKeeper{c: c, incomplete: make(map[fastpay.ID]time.Time), verified: make(map[fastpay.ID]bool)}
	for {
		changed := c.replica.Changed()
		changes := k.scan()
		if err := wake.Sleep(ctx, closureSyncDelay); err != nil {
			return err
		}
		if changes {
			// Commit is not used, because it would also publish own payments that the journal has not written yet.
			if err := errors.Join(c.replica.Save(), c.cfg.Store.Put(nil, true)); err != nil {
				return err
			}
		}
		var again <-chan time.Time
		if len(k.incomplete) > 0 {
			again = time.After(refreshInterval)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		case <-again:
		}
	}
}

// scan requests missing QCs, and reports whether a needed QC may have arrived since the last scan.
func (k *closureKeeper) scan() (changes bool) {
	now := k.c.cfg.Now()
	k.c.replica.Read(func(b *fastpay.Board) {
		if latest := b.Latest().Hash; latest != k.block {
			k.block = latest
			clear(k.verified)
		}
		b.Changes(k.cursor, func(i fastpay.Item) {
			if _, known := k.incomplete[i.ID()]; !known && awaitsBlock(i.Stage()) && k.c.accounts.signer(i.Tx().Recipient()) != nil {
				k.incomplete[i.ID()] = time.Time{}
			}
		})
		changes = len(k.incomplete) > 0 && k.cursor != b.Version()
		k.cursor = b.Version()
		tops := make(map[common.Hash]*fastpay.Tx)
		for id, asked := range k.incomplete {
			switch {
			case now.Sub(asked) < refreshInterval:
			case !awaitsBlock(b.Stage(id)):
				delete(k.incomplete, id)
			case k.complete(b, id):
				delete(k.incomplete, id)
				tx, _ := b.Tx(id)
				if top := tops[tx.LaneID()]; top == nil || top.Seq() < tx.Seq() {
					tops[tx.LaneID()] = tx
				}
			default:
				k.fetch(id, now)
			}
		}
		// Whatever covers the highest payment of a lane also covers the lower ones.
		for _, tx := range tops {
			if !b.Lack(tx.ID()).None() {
				k.fetch(tx.ID(), now)
			}
		}
	})
	return changes
}

func (k *closureKeeper) fetch(id fastpay.ID, now time.Time) {
	k.incomplete[id] = now
	k.c.replica.Complete(id)
}

// complete reports whether the QCs of all of a payment's dependencies are held.
func (k *closureKeeper) complete(b *fastpay.Board, id fastpay.ID) bool {
	order, complete := b.PendingClosureBut(id, maxKeptClosure, func(id fastpay.ID) bool { return k.verified[id] })
	for _, tx := range order {
		k.verified[tx.ID()] = true
	}
	return complete
}

func awaitsBlock(s fastpay.Stage) bool {
	return s == fastpay.StageCertified || s == fastpay.StageQueuedOnchain
}
