package replica

import (
	"errors"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// Wallet is the [p2p.NewsSink] of a peer that holds only the payments of its own accounts and the dependencies that it
// needs. Full peers push those payments to it.
type Wallet struct{ *Replica }

// Watch adds accounts to a wallet. With a store, their payments are kept permanently. Afterwards, pass the same
// accounts to [p2p.Node.Follow].
func (r *Replica) Watch(accounts ...common.Address) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accounts = append(r.accounts, accounts...) // append-only, so the slices that watched has returned stay valid
	if r.cfg.Store == nil {
		return
	}
	var err error
	if r.history == nil {
		r.history, err = openHistory(r.cfg.Store)
		r.archive = r.history
	}
	if err = errors.Join(err, r.history.watch(r, accounts)); err != nil {
		r.failLocked(err)
	}
}

// watched returns a wallet's accounts, or none for a full peer.
func (r *Replica) watched() []common.Address {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accounts
}

// News implements [p2p.NewsSink].
func (w Wallet) News(from p2p.PeerInfo, news p2p.News) {
	err := w.Update(func(b *fastpay.Board) {
		for _, tx := range news.Payments {
			_ = b.AddTx(tx) // already known, or the Board is too full for an uncertified payment
		}
		for _, votes := range news.Votes {
			if b.AddExcerpt(votes) == nil {
				w.queueUnknown(votes) // outgoing payments are not pushed, and another wallet may have made this one
			}
		}
		for i := range news.Refusals {
			if refused := &news.Refusals[i]; refused.Tx != nil {
				NoteAnswer(b, from.Member, refused.Tx, p2p.SubmitResult{ID: refused.ID, Reject: &refused.Reject})
			}
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
	if news.Ends {
		w.streamEnded(from.ID)
	}
	if news.Missed > 0 || news.Begins {
		w.streamResumed(from.ID)
		w.catchUpSoon(from) // fetches the updates that were not pushed
	} else if w.cursors.countPushed(from.ID, len(news.Payments)) || news.Grown {
		w.catchUpSoon(from)
	}
}
