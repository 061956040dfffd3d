package orders

import (
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// readerState lets readers get orders from the store without Book.mu. A busy book holds that lock for one disk sync after
// another, so a reader that took it would get one order per sync.
type readerState struct {
	mu wake.Mutex // guards the fields below, and is held while an order is read; it is acquired after Book.mu
	// writing is the write in progress. The store may already return its values, although they are not durable.
	writing changes
	// stages holds the stages of the open orders that this run has updated. A stage can change without a write.
	stages map[fastpay.ID]fastpay.Stage
}

// write applies changes to the store, and shows readers the stages of the updated orders. The caller holds mu.
func (b *Book) write(w changes, sync bool, updated ...fastpay.ID) error {
	b.readers.begin(w, updated, b.open)
	defer b.readers.end()
	if len(w) == 0 {
		return nil
	}
	return b.cfg.Store.Put(w, sync)
}

func (r *readerState) begin(w changes, updated []fastpay.ID, open map[fastpay.ID]*openOrder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writing = w
	for _, id := range updated {
		if o := open[id]; o != nil {
			r.stages[id] = o.Stage
		} else {
			delete(r.stages, id)
		}
	}
}

func (r *readerState) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writing = nil
}

// readStable returns an order with its encoded QC. It returns nil if the store lacks the order, or if that is being written.
func (b *Book) readStable(id fastpay.ID) (s *storedOrder, qc []byte, err error) {
	r := &b.readers
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, written := r.writing[string(orderKey(id))]; written {
		return nil, nil, nil
	}
	if s, _, err = b.get(id); s == nil || err != nil {
		return nil, nil, err
	}
	if stage, updated := r.stages[id]; updated {
		s.Stage = stage
	}
	qc, err = b.encodedQC(s)
	return s, qc, err
}

// Show returns an order or a waiting payment. It returns false for any other payment and for a pruned order. An order is
// returned only in a state that is durable, but Show does not wait while other orders are written.
func (b *Book) Show(id fastpay.ID) (Order, bool, error) {
	if o, found, err := b.showAccepted(id); found || err != nil {
		return o, found, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.waiting[id]
	if w == nil {
		return b.showAccepted(id)
	}
	var o Order
	held := false
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		var tx *fastpay.Tx
		if tx, held = board.Tx(id); held {
			o = waitingOrder(board, tx, w.decision)
		}
	})
	err := b.addText(&o)
	return o, held && err == nil, err
}

// showAccepted returns the order that [Book.readStable] finds.
func (b *Book) showAccepted(id fastpay.ID) (Order, bool, error) {
	s, qc, err := b.readStable(id)
	if s == nil || err != nil {
		return Order{}, false, err
	}
	o := b.view(id, s)
	o.Messages = make([]Message, len(s.Messages))
	for i := range s.Messages {
		if o.Messages[i], err = b.render(id, s, &s.Messages[i], qc); err != nil {
			return Order{}, false, err
		}
	}
	err = b.addText(&o)
	return o, err == nil, err
}

func waitingOrder(board *fastpay.Board, tx *fastpay.Tx, d acceptance.Decision) Order {
	env := tx.Envelope()
	return Order{
		ID: tx.ID(), Payer: env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: env.Amount, Fee: env.Fee, Note: env.Note,
		State: Waiting, Stage: board.Stage(tx.ID()), Decision: d,
	}
}
