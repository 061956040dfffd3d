package p2ptest

import (
	"github.com/allegro-p2p/allegro/p2p"
)

// Wallet is a [Recorder] that also implements [p2p.NewsSink], which makes its client a wallet. It records the updates
// that it receives. It is safe for concurrent use.
type Wallet struct {
	Recorder
	hook func(from p2p.PeerInfo, news p2p.News) // guarded by mu
	news p2p.News                               // all updates, merged; guarded by mu
}

var _ p2p.NewsSink = (*Wallet)(nil)

// TakeBy sets a function that is called before each update is recorded. It may block.
func (w *Wallet) TakeBy(f func(from p2p.PeerInfo, news p2p.News)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hook = f
}

// News records an update.
func (w *Wallet) News(from p2p.PeerInfo, news p2p.News) {
	w.mu.Lock()
	hook := w.hook
	w.mu.Unlock()
	if hook != nil {
		hook(from, news)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.news.Payments = append(w.news.Payments, news.Payments...)
	w.news.Votes = append(w.news.Votes, news.Votes...)
	w.news.Refusals = append(w.news.Refusals, news.Refusals...)
	w.news.Missed += news.Missed
	w.news.Grown = w.news.Grown || news.Grown
	w.changed.Notify()
}

// Told returns all updates so far, merged in order of arrival.
func (w *Wallet) Told() p2p.News {
	w.mu.Lock()
	defer w.mu.Unlock()
	return p2p.News{
		Payments: append(w.news.Payments[:0:0], w.news.Payments...), Votes: append(w.news.Votes[:0:0], w.news.Votes...),
		Refusals: append(w.news.Refusals[:0:0], w.news.Refusals...), Missed: w.news.Missed, Grown: w.news.Grown,
	}
}
