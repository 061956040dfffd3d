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
	keepPause = 50 * time.Millisecond
	// maxKeptClosure bounds the payments that are gone through for one, beside those that were before.
	maxKeptClosure = 1_024
)

// closures finds the certified payments to a wallet's accounts that stand on one whose QC is not held. The goroutine of
// keepClosures owns it, and its maps name no more payments than the Board holds.
type closures struct {
	c       *Client
	cursor  uint64                   // version of the Board up to which changes were seen
	lacking map[fastpay.ID]time.Time // when it was last asked for
	block   common.Hash              // the newest
	whole   map[fastpay.ID]bool      // found to lack nothing since that block came
}

// keepClosures fetches and stores the QCs of all that payments to the accounts stand on, whatever the policy is. With them a
// payee in a vault can settle alone, and when that is needed no validator is left to ask.
func (c *Client) keepClosures(ctx context.Context) error {
	k := closures{c: c, lacking: make(map[fastpay.ID]time.Time), whole: make(map[fastpay.ID]bool)}
	for {
		changed := c.replica.Changed()
		news := k.look()
		if err := wake.Sleep(ctx, keepPause); err != nil {
			return err
		}
		if news {
			// Commit would also let others hear of own payments that the journal has yet to write.
			if err := errors.Join(c.replica.Save(), c.cfg.Store.Put(nil, true)); err != nil {
				return err
			}
		}
		var again <-chan time.Time
		if len(k.lacking) > 0 {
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
func (k *closures) look() (news bool) {
	now := k.c.cfg.Now()
	k.c.replica.Read(func(b *fastpay.Board) {
		if latest := b.Latest().Hash; latest != k.block {
			k.block = latest
			clear(k.whole)
		}
		b.Changes(k.cursor, func(i fastpay.Item) {
			if _, known := k.lacking[i.ID()]; !known && awaitsBlock(i.Stage()) && k.c.accounts.writer(i.Tx().Recipient()) != nil {
				k.lacking[i.ID()] = time.Time{}
			}
		})
		news = len(k.lacking) > 0 && k.cursor != b.Version()
		k.cursor = b.Version()
		tops := make(map[common.Hash]*fastpay.Tx)
		for id, asked := range k.lacking {
			switch {
			case now.Sub(asked) < refreshInterval:
			case !awaitsBlock(b.Stage(id)):
				delete(k.lacking, id)
			case k.complete(b, id):
				delete(k.lacking, id)
				tx, _ := b.Tx(id)
				if top := tops[tx.LaneID()]; top == nil || top.Seq() < tx.Seq() {
					tops[tx.LaneID()] = tx
				}
			default:
				k.ask(id, now)
			}
		}
		// What covers the highest payment of a lane covers those below it.
		for _, tx := range tops {
			if !b.Lack(tx.ID()).None() {
				k.ask(tx.ID(), now)
			}
		}
	})
	return news
}

func (k *closures) ask(id fastpay.ID, now time.Time) {
	k.lacking[id] = now
	k.c.replica.Complete(id)
}

// complete reports whether the QCs of all that a payment stands on are held.
func (k *closures) complete(b *fastpay.Board, id fastpay.ID) bool {
	order, complete := b.PendingClosureBut(id, maxKeptClosure, func(id fastpay.ID) bool { return k.whole[id] })
	for _, tx := range order {
		k.whole[tx.ID()] = true
	}
	return complete
}

func awaitsBlock(s fastpay.Stage) bool {
	return s == fastpay.StageCertified || s == fastpay.StageQueuedOnchain
}
