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
	// keepPause lets QCs gather for one sync of the disk.
	closureSyncDelay = 50 * time.Millisecond
	// maxKeptClosure bounds the payments that are gone through for one, beside those that were before.
	maxKeptClosure = 1_024
)

// closures finds the certified payments to a wallet's accounts that stand on one whose QC is not held. The goroutine of
// keepClosures owns it, and its maps name no more payments than the Board holds.
type closureKeeper struct {
	c          *Client
	cursor     uint64                   // version of the Board up to which changes were seen
	incomplete map[fastpay.ID]time.Time // when it was last asked for
	block      common.Hash              // the newest
	verified   map[fastpay.ID]bool      // found to lack nothing since that block came
}

// keepClosures fetches and stores the QCs of all that payments to the accounts stand on, whatever the policy is. With them a
// payee in a vault can settle alone, and when that is needed no validator is left to ask.
func (c *Client) keepClosures(ctx context.Context) error {
	k := closureKeeper{c: c, incomplete: make(map[fastpay.ID]time.Time), verified: make(map[fastpay.ID]bool)}
	for {
		changed := c.replica.Changed()
		changes := k.scan()
		if err := wake.Sleep(ctx, closureSyncDelay); err != nil {
			return err
		}
		if changes {
			// Commit would also let others hear of own payments that the journal has yet to write.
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

// look asks for what is lacking, and reports whether a QC may have come that a payee needs.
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
		// What covers the highest payment of a lane covers those below it.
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

// complete reports whether the QCs of all that a payment stands on are held.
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
