package notes

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// These pauses, per offered account and per uploaded key, stop a wallet with thousands of accounts from taking CPU
	// time from payments.
	offerPause = time.Millisecond
	keyPause   = 8 * time.Millisecond
	// offerRetry is the delay after an unanswered offer.
	offerRetry = 2 * time.Second
	// offerInterval is how often all keys are offered again, because a full keeper evicts the oldest.
	offerInterval = time.Hour
)

// offers holds the accounts whose note keys the wallet publishes.
type offers struct {
	mu       sync.Mutex
	accounts []common.Address // append-only
	keys     map[common.Address]p2p.NoteKey
}

// Offer publishes the note keys of more accounts. It returns at once; a key is derived only when a keeper lacks it.
func (p *Post) Offer(accounts ...common.Address) {
	p.offers.mu.Lock()
	for _, account := range slices.Backward(accounts) { // the end of the list is offered first
		p.offers.accounts = append(p.offers.accounts, account)
	}
	p.offers.mu.Unlock()
	for _, k := range p.keepers.list() {
		k.accounts.Notify()
	}
}

func (o *offers) from(index int) []common.Address {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.accounts[index:]
}

// offerTo uploads keys to a keeper until ctx ends. New accounts go first, because they are about to be paid.
func (p *Post) offerTo(ctx context.Context, k *keeper) error {
	var stack []common.Address
	for taken, began := 0, time.Now(); ctx.Err() == nil; {
		if len(stack) == 0 && time.Since(began) >= offerInterval {
			taken, began = 0, time.Now()
		}
		added := p.offers.from(taken)
		stack, taken = append(stack, added...), taken+len(added)
		if len(stack) == 0 {
			stack = nil
			_ = wake.Wait(ctx, k.accounts, offerInterval-time.Since(began)) // the loop checks ctx
			continue
		}
		rest := max(len(stack)-p2p.MaxNoteItems, 0)
		offered := stack[rest:]
		res, answered := p.requestPaced(ctx, k, &p2p.NotesRequest{Offered: offered})
		keys, err := p.keysOf(offered, res.Lacking)
		if err != nil {
			return err
		}
		if len(keys) > 0 {
			_, answered = p.requestPaced(ctx, k, &p2p.NotesRequest{Keys: keys})
		}
		if !answered {
			_ = wake.Sleep(ctx, offerRetry) // the loop checks ctx
			continue
		}
		stack = stack[:rest]
		_ = wake.Sleep(ctx, time.Duration(len(offered))*offerPause+time.Duration(len(keys))*keyPause) // the loop checks ctx
	}
	return nil
}

// keysOf returns the note keys of the offered accounts that a keeper lacks.
func (p *Post) keysOf(offered, lacking []common.Address) (keys []p2p.NoteKey, err error) {
	for _, account := range offered {
		if !slices.Contains(lacking, account) {
			continue
		}
		key, err := p.keyOf(account)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// keyOf returns an account's signed note key, which is cached for all keepers.
func (p *Post) keyOf(account common.Address) (p2p.NoteKey, error) {
	p.offers.mu.Lock()
	defer p.offers.mu.Unlock()
	if key, made := p.offers.keys[account]; made {
		return key, nil
	}
	key, err := signKey(p.cfg.ChainID, p.cfg.Key(account))
	if err == nil {
		p.offers.keys[account] = key
	}
	return key, err
}
