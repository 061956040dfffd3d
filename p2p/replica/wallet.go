package replica

import (
	"errors"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// Wallet is the [p2p.NewsSink] of a peer that holds the payments of its own accounts, and
// what those stand on as far as it needs that. Full peers tell it of them.
type Wallet struct{ *Replica }

// Watch adds accounts to those that a wallet holds payments of, and keeps them for good if it has a
// store. It must be told to the node too, and afterwards: see [p2p.Node.Follow].
func (r *Replica) Watch(accounts ...common.Address) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accounts = append(r.accounts, accounts...) // who reads it reads as far as it was
	if r.cfg.Store == nil {
		return
	}
	var err error
	if r.history == nil {
		r.history, err = openHistory(r.cfg.Store)
	}
	if err = errors.Join(err, r.history.watch(r, accounts)); err != nil {
		r.failLocked(err)
	}
}

// watched are the accounts of a wallet; there are none at a full peer.
func (r *Replica) watched() []common.Address {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accounts
}

// News implements [p2p.NewsSink].
func (w Wallet) News(from p2p.PeerInfo, news p2p.News) {
	err := w.Update(func(b *fastpay.Board) {
		for _, tx := range news.Payments {
			_ = b.AddTx(tx) // known, or there is no room for what has no quorum
		}
		for _, votes := range news.Votes {
			_ = b.AddExcerpt(votes)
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
		w.PeerEvent(p2p.PeerEvent{Joined: true, Peer: from}) // sync has what was not told
	} else if w.cursors.countPushed(from.ID, len(news.Payments)) || news.Grown {
		w.catchUpSoon(from)
	}
}
