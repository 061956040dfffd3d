package fastpay

import (
	"slices"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// MaxExecutedBelow bounds how many executed payments of a lane a payee searches for the credits that they cite.
const MaxExecutedBelow = 256

// CoveredClosure is like [Board.PendingClosureWithin] for a payee that may have to settle alone. In a vault the closure
// is complete only if the payers' balances and the credits in it cover every payment. Citations alone do not prove
// that: a payment can rely on a credit that only an executed predecessor cites, and the payee may never have received
// that predecessor.
//
// unread reports that a balance has yet to be read from the chain node. It is then among the [Board.Questions], and the
// caller must not rely on the closure until it is answered.
func (b *Board) CoveredClosure(id ID, max int) (order []*Tx, complete, unread bool) {
	c := b.payeeClosure(id, max)
	return c.forPayee(id)
}

func (c *closure) forPayee(id ID) (order []*Tx, complete, unread bool) {
	if c.cover == nil {
		order, complete = c.resolve(id)
		return order, complete, false
	}
	if order, complete = c.of(id); c.gaps && c.cover.unread {
		return nil, false, true // the missing payments may be needed
	}
	return order, complete, c.cover.unread
}

func (b *Board) payeeClosure(id ID, max int) closure {
	c := closure{board: b, max: max, alone: true}
	if rec := b.records[id]; rec != nil && rec.committee.traits.balanceReliable {
		c.cover = newCover()
	}
	return c
}

// cover tracks the payers' balances through a closure, as the chain would.
type cover struct {
	flows   map[Lane]*flow
	unread  bool
	missing []ID // payments that may account for missing money
}

func newCover() *cover { return &cover{flows: make(map[Lane]*flow)} }

// flow sums up the effect of a closure's payments on one account.
type flow struct {
	in, out  uint256.Int
	arrived  uint256.Int // see countArrived
	lowest   *record     // the account's lowest payment in the closure
	executed ID          // the executed predecessor whose credits are searched next
	searched int
}

func (c *cover) flow(l Lane) *flow {
	p := c.flows[l]
	if p == nil {
		p = new(flow)
		c.flows[l] = p
	}
	return p
}

// covered reports whether the account can pay its debits. No sum overflows, because amounts have at most 128 bits.
func (p *flow) covered(h *holding) bool {
	var has uint256.Int
	if _, under := has.SubOverflow(has.Add(&h.Balance, &p.arrived), &h.spent); under {
		has.Clear()
	}
	return !has.Add(&has, &p.in).Lt(&p.out)
}

// countArrived counts the credits that a payment cites and that blocks have executed since its payer's holding was read.
// Without them a payee would wait until those blocks are final.
func (c *closure) countArrived(p *flow, rec *record) {
	for _, id := range rec.tx.env.Parents {
		q := c.board.records[id]
		if q == nil || c.done[q] || !q.usedAfter(rec.lane.holding.at.Number) || !q.use().settled(q.tx) {
			continue
		}
		if q.credits(rec) {
			c.done[q] = true
			p.arrived.Add(&p.arrived, &q.tx.env.Amount)
		}
	}
}

// debit applies a payment to the tracked balances. It reports false if the payer lacks the money, even with the credits
// that executed predecessors cite.
func (c *closure) debit(rec *record) bool {
	b, env, lane := c.board, &rec.tx.env, rec.lane
	payer := c.cover.flow(lane.lane)
	if payer.lowest == nil {
		payer.lowest, payer.executed = rec, env.Prev
	}
	payer.out.Add(&payer.out, new(env.Debit()))
	h := lane.holding
	known := h != nil && h.Nonce == payer.lowest.tx.env.Seq
	if known {
		c.countArrived(payer, rec)
	}
	switch {
	case known && h.at.Number >= b.chain.finalized.Number:
		for !payer.covered(h) {
			if !c.searchBelow(payer) {
				return false
			}
		}
	case known && h.outlasts(b, rec.tx) && payer.covered(h):
	default:
		c.cover.unread = true
		b.askHolding(lane)
	}
	if !env.Payout {
		payee := c.cover.flow(Lane{ChainID: env.ChainID, Asset: env.Asset, Sender: env.Recipient})
		payee.in.Add(&payee.in, &env.Amount)
	}
	return true
}

// searchBelow adds the credits that one more executed payment of a lane cites, and reports false if there is no such
// payment. It restores the carried citations that the Board dropped, or never recorded because it lacked the payments
// then.
func (c *closure) searchBelow(p *flow) bool {
	if uint64(p.searched) >= min(p.lowest.tx.env.Seq, MaxExecutedBelow) {
		return false
	}
	below := c.board.records[p.executed]
	if below == nil || below.lane != p.lowest.lane {
		c.cover.missing = append(c.cover.missing, p.executed)
		return false
	}
	p.executed = below.tx.env.Prev
	p.searched++
	c.countArrived(p, below)
	c.board.carryCitations(below)
	return c.addCredits(p.lowest, below.tx.env.Parents)
}

// holding is an account's state as read at a finalized block, with its debits since then. The node is queried again
// only if the remainder is insufficient.
type holding struct {
	tx76.Holding
	at     Block
	spent  uint256.Int // since that block, by the slots up to Nonce
	traits *traits
}

// outlasts reports whether no exit can empty the account before a payment expires. An exit that was requested after the
// account was read takes at least max_life.
func (h *holding) outlasts(b *Board, tx *Tx) bool {
	return !h.Exiting && tx.env.ValidBefore <= h.at.Time+b.rules.MaxLife()
}

// MayExit reports whether a payer in a result of [Board.CoveredClosure] may have exited the vault in a block that this
// peer has not read. Its payment then depends on credits that the balance appeared to make unnecessary.
func (b *Board) MayExit(order []*Tx) bool {
	return slices.ContainsFunc(order, func(tx *Tx) bool {
		rec := b.records[tx.id]
		return rec.committee.traits.balanceReliable && rec.lane.holding != nil && !rec.lane.holding.outlasts(b, tx)
	})
}

// askHolding adds the balance of a lane's account to the [Board.Questions].
func (b *Board) askHolding(lane *laneRecords) {
	_, listed := b.chain.toQuery[lane]
	current := lane.holding != nil && lane.holding.at.Number >= b.chain.finalized.Number // a read would return the same
	if !current && !(listed && lane.holdingWanted) {
		b.chain.raised++
	}
	lane.holdingWanted = true
	b.chain.toQuery[lane] = struct{}{}
}

// NoteHolding stores the balance of a lane's account, as read at a finalized block.
func (b *Board) NoteHolding(l Lane, read tx76.Holding, at Block) {
	lane := b.lanes[l.ID()]
	if lane == nil {
		return
	}
	b.chain.updates++
	newer := lane.holding == nil || lane.holding.at != at
	lane.holding = &holding{Holding: read, at: at, traits: &b.rules.Committees()[0].traits}
	lane.applyDebits()
	// If the holding lags behind the lane's nonce, an immediate new query would return the same answer.
	if lags := lane.holding.Nonce < lane.nonce; lane.holdingWanted && (newer || !lags) {
		lane.holdingWanted = lags
		b.markSlotChanged(lane, max(lane.nonce, lane.holding.Nonce))
	}
}

// applyDebits subtracts the lane's executed payments from its holding, up to the first whose debit is unknown.
func (l *laneRecords) applyDebits() {
	for h := l.holding; h != nil; h.Nonce++ {
		debit, known := l.debitAt(h.Nonce)
		if !known {
			return
		}
		h.spent.Add(&h.spent, &debit)
	}
}

// debitAt returns the amount that the use of a slot has taken from the holding. In ordinary accounts an outcome does not
// show the fee, so the settled payment is required.
func (l *laneRecords) debitAt(seq uint64) (debit uint256.Int, known bool) {
	u := l.use(seq)
	switch {
	case u == nil:
		return debit, false
	case u.payment != nil:
		return u.payment.Debit(), true
	case l.holding.traits.balanceReliable && len(u.other.Transfers) == 1:
		return *debit.Add(&u.other.Transfers[0].Amount, &u.other.VaultFee), true
	}
	for _, rec := range l.at(seq) {
		if u.settled(rec.tx) { // it arrived after its outcome
			return rec.tx.Debit(), true
		}
	}
	return debit, false
}

// lacksDebit reports whether a lane's holding is of the finalized block, and a later block has used its next slot with a
// payment that is not stored.
func (b *Board) lacksDebit(l *laneRecords) bool {
	h := l.holding
	return h != nil && h.at.Number >= b.chain.finalized.Number && h.Nonce < l.nonce && len(l.at(h.Nonce)) == 0
}
