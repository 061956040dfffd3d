package notes

import (
	"context"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// sendTo fetches payees' keys from a keeper and uploads sealed texts to it, until ctx ends.
func (p *Post) sendTo(ctx context.Context, k *keeper) error {
	p.out.mu.Lock()
	for id, l := range p.out.pending {
		if !l.began.IsZero() {
			k.outgoing.add(id, l)
		}
	}
	p.out.mu.Unlock()
	return k.outgoing.serve(ctx, k.limiter, func(ctx context.Context, due map[fastpay.ID]*outgoing) error {
		res, answered := p.request(ctx, k, p.out.request(due))
		if !answered {
			return nil
		}
		for id, l := range due {
			l.sealing.Lock()
			p.recordResponse(k, id, l, p.sealWith(res.Keys, id, l), slices.Contains(res.Kept, id))
			l.sealing.Unlock()
		}
		p.out.changed.Notify()
		return nil
	})
}

// request builds a request that uploads the sealed texts and asks for the keys of the others.
func (o *outbox) request(texts map[fastpay.ID]*outgoing) *p2p.NotesRequest {
	o.mu.Lock()
	defer o.mu.Unlock()
	req := new(p2p.NotesRequest)
	for _, l := range texts {
		if l.sealed != nil {
			req.Notes = append(req.Notes, *l.sealed)
		} else if !slices.Contains(req.WantKeys, l.Payee) {
			req.WantKeys = append(req.WantKeys, l.Payee)
		}
	}
	return req
}

// sealWith seals a text if it is unsealed and keys contains a valid key of its payee. Otherwise it returns nil. It
// encrypts without holding the outbox's lock, which is on the payment path.
func (p *Post) sealWith(keys []p2p.NoteKey, id fastpay.ID, l *outgoing) *p2p.SealedNote {
	p.out.mu.Lock()
	already := l.sealed != nil
	p.out.mu.Unlock()
	i := slices.IndexFunc(keys, func(key p2p.NoteKey) bool { return key.Account == l.Payee })
	if already || i < 0 {
		return nil
	}
	sealed, err := seal(p.cfg.ChainID, p.cfg.Key(l.Payer), &keys[i], id, l.Text)
	if err != nil {
		p.dropped.WithLabelValues("bad_key").Inc()
		logger.Debugw("sealing a note", "tx", id, "error", err)
		return nil
	}
	p.out.keys.Add(l.Payee, keys[i])
	return sealed
}

// recordResponse applies a keeper's response to a pending text.
func (p *Post) recordResponse(k *keeper, id fastpay.ID, l *outgoing, sealed *p2p.SealedNote, kept bool) {
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	switch {
	case l.sealed == nil && sealed != nil && p.out.pending[id] == l:
		l.sealed = sealed
		p.begin(id, l)
	case l.sealed == nil || kept:
		l.answered[k.id] = true
		k.outgoing.remove(id)
	}
}
