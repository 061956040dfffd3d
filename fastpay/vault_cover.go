package fastpay

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// MaxExecutedBelow bounds how many executed payments of a lane a payee searches for the credits that they cite.
const MaxExecutedBelow = 256

// CoveredClosure is [Board.PendingClosureWithin] for a payee who may have to settle alone. In a vault it is complete only if
// the payers' balances and the credits in it pay for every part. Citations alone do not show that: a payment can count on a
// credit that only an executed payment below it cites, of which its payee has never heard.
//
// unread reports that the node has yet to tell a balance, which is among the Board's questions from then on. Until it has,
// nobody may rely on the closure.
func (b *Board) CoveredClosure(id ID, max int) (order []*Tx, complete, unread bool) {
	c := b.payeeClosure(id, max)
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
	missing []ID // payments that may lead to money which is missing
}

func newCover() *cover { return &cover{flows: make(map[Lane]*flow)} }

// flow is what the payments of a closure do to one account.
type flow struct {
	in, out  uint256.Int
	arrived  uint256.Int // see countArrived
	lowest   *record     // of the account's payments in the closure
	executed ID          // the payment below that one whose credits are searched next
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

// covered reports whether an account pays for its part. No sum overflows: amounts in a vault have 128 bits.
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
		if q == nil || c.done[id] || !q.usedAfter(rec.lane.holding.at.Number) || !q.use().settled(q.tx) {
			continue
		}
		if q.credits(rec) {
			c.done[id] = true
			p.arrived.Add(&p.arrived, &q.tx.env.Amount)
		}
	}
}

// pays books a payment, and reports false if its payer lacks the money even with what executed payments below it cite.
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
	case known && h.stillValid(b) && payer.covered(h):
	default:
		c.cover.unread, lane.holdingWanted = true, true
		b.chain.toQuery[lane] = struct{}{}
	}
	if !env.Payout {
		payee := c.cover.flow(Lane{ChainID: env.ChainID, Asset: env.Asset, Sender: env.Recipient})
		payee.in.Add(&payee.in, &env.Amount)
	}
	return true
}

// searchBelow adds the credits that one more executed payment of a lane cites, and reports false if there is no such payment.
// It restores the debts that the Board dropped, or never recorded, because it did not hold the payments then.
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

// holding is an account as it was read at a final block, and what it has paid since. The node is asked again only
// when the rest does not do.
type holding struct {
	tx76.Holding
	at     Block
	spent  uint256.Int // since then, by the slots up to Nonce
	traits *traits
}

// outlasts reports whether no exit can have emptied the account since it was read.
func (h *holding) stillValid(b *Board) bool {
	return !h.Exiting && b.chain.latest.Time < h.at.Time+b.rules.MaxLife()
}

// NoteHolding stores the balance of a lane's account, as read at a finalized block.
func (b *Board) NoteHolding(l Lane, read tx76.Holding, at Block) {
	lane := b.lanes[l.ID()]
	if lane == nil {
		return
	}
	b.chain.updates++
	lane.holding = &holding{Holding: read, at: at, traits: b.rules.Committees()[0].traits}
	lane.applyDebits()
	// A lane that is not known up to its nonce would be asked about again at once, with the same answer.
	if lane.holdingWanted && lane.holding.Nonce >= lane.nonce {
		lane.holdingWanted = false
		b.markSlotChanged(lane, lane.holding.Nonce)
	}
}

// spend takes what blocks have executed off the lane's holding.
func (l *laneRecords) applyDebits() {
	for h := l.holding; h != nil; h.Nonce++ {
		var amount *uint256.Int
		switch u := l.use(h.Nonce); {
		case u != nil && u.payment != nil:
			amount = new(u.payment.Debit())
		case u != nil && h.traits.balanceReliable && len(u.other.Transfers) == 1: // elsewhere an outcome does not show all debits
			amount = new(uint256.Int).Add(&u.other.Transfers[0].Amount, &u.other.VaultFee)
		default:
			return
		}
		h.spent.Add(&h.spent, amount)
	}
}
