package replica

import "github.com/allegro-p2p/allegro/fastpay"

// HoldsStepLog reports whether the step log of a payment on the Board is in memory.
func (r *Replica) HoldsStepLog(id fastpay.ID) (loaded bool) {
	r.Read(func(b *fastpay.Board) {
		i, _ := b.Item(id)
		_, loaded = i.Note().(*stepLog)
	})
	return loaded
}
