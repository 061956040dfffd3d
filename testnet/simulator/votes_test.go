package simulator

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
)

// The checkers in this file look at each vote of an honest validator. They require mu.

const (
	checkVoting  = "votes follow the rules"
	checkOneVote = "one vote per slot"
)

// signedRoot is the root of a batch of votes.
type signedRoot struct {
	by              *host
	committee, root common.Hash
}

// witnessedSigner records the roots that a validator signs.
type witnessedSigner struct {
	*validator.KeySigner
	world *world
	host  *host
}

func (s witnessedSigner) SignBatch(ctx context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error) {
	s.world.locked(func() { s.world.payments.roots[signedRoot{s.host, committee, root}] = true })
	return s.KeySigner.SignBatch(ctx, committee, count, root)
}

func (s witnessedSigner) SignVaultVotes(ctx context.Context, c *fastpay.Committee, count int, root common.Hash) ([]byte, error) {
	s.world.locked(func() { s.world.payments.roots[signedRoot{s.host, c.ID(), root}] = true })
	return s.KeySigner.SignVaultVotes(ctx, c, count, root)
}

// checkVote checks an honest validator's vote. prompt means that the validator has just signed it.
func (w *world) checkVote(p *payment, vote *fastpay.Certificate, prompt bool) {
	signer := vote.Signer()
	voter := p.epoch.members[signer]
	if !w.payments.roots[signedRoot{voter, p.CommitteeID, vote.Root()}] {
		w.failLocked(checkValid, "a peer holds a vote for %s that %s has not signed", w.describe(p), voter.name)
	}
	w.checkDurable(voter, p.seen, "its vote for "+short(p.id))
	for _, other := range w.payments.bySender[p.Sender] {
		if other != p && other.epoch == p.epoch && other.Seq == p.Seq && other.Restart == p.Restart && !other.forged &&
			other.votes[signer] != nil && !w.mayHaveForgotten(voter, other, signer) {
			w.failLocked(checkOneVote, "%s has voted for %s and %s", voter.name, w.describe(other), w.describe(p))
		}
	}
	problem := w.timelessFault(p)
	if since := time.Now().Add(-w.viewLag()); problem == "" && prompt && voter.sound(since, time.Now()) {
		problem = cmp.Or(w.currentFault(p, voter, since), w.admissionFault(p, signer))
	}
	if problem != "" {
		w.failLocked(checkVoting, "%s has voted for %s, although %s", voter.name, w.describe(p), problem)
	}
}

// mayHaveForgotten reports whether a validator with a restored disk could have missed its own vote in its recovery,
// because some honest validator did not have it.
func (w *world) mayHaveForgotten(voter *host, p *payment, signer int) bool {
	return !voter.rolledBack.IsZero() && slices.ContainsFunc(p.epoch.members, func(h *host) bool {
		since := p.holders[signer][h]
		return h != voter && !h.dishonest && (since.IsZero() || !h.sound(since, time.Now()) || since.After(voter.rolledBack))
	})
}

// viewLag is the most by which the final block of a peer without faults trails the newest block.
func (w *world) viewLag() time.Duration {
	return time.Duration(w.finalityLag+1)*w.blockTime + 2*time.Second
}

// timelessFault returns a rule that forbids a vote at every block that has been final so far, or "".
func (w *world) timelessFault(p *payment) string {
	c, final := p.epoch.committee, w.finalTime()
	fees := c.Fees()
	switch {
	case c.Start() > final:
		return "its committee has not started"
	case p.ValidBefore > p.epoch.end:
		return "it outlives its epoch"
	case p.ValidBefore > final+w.maxLife:
		return "it is valid for longer than max_life"
	case p.Restart > final:
		return "its restart is in the future"
	case p.Fee.Lt(&fees.Base):
		return "its fee is too low"
	case p.Fee.Uint64() < fees.Base.Uint64()+fees.Surcharge.Uint64() && w.createsState(p):
		return "its fee lacks the surcharge"
	case w.inVault() && p.Recipient == w.vault():
		return "it pays the vault"
	case w.inVault() && p.epoch != w.epochs[0] && !w.isAppointed(c.ID()):
		return "the vault has not appointed its committee"
	}
	for _, id := range p.Parents {
		if parent := w.payments.byID[id]; parent == nil || parent.Recipient != p.Sender || parent.Payout {
			return "its parent " + short(id) + " does not pay its sender"
		}
	}
	return ""
}

func (w *world) isAppointed(committee common.Hash) bool {
	height, found := w.chain.appointed[committee]
	return found && height <= w.finalHeight()
}

// currentFault returns a rule that forbids a vote at every block that has been the newest since a time, or "".
func (w *world) currentFault(p *payment, voter *host, since time.Time) string {
	now := time.Now()
	forbidden := []state{{p.Sender, frozen}, {addressOf(voter.account), penniless}}
	if w.inVault() {
		forbidden = append(forbidden, state{p.Sender, exiting}, state{w.vault(), frozen}, state{w.vault(), unbacked})
	} else {
		forbidden = append(forbidden, state{p.Recipient, frozen}, state{p.Recipient, refuses})
	}
	for _, s := range forbidden {
		if w.chain.periods(s.account, s.name).cover(since, now) {
			return w.nameOf(s.account) + " " + s.name
		}
	}
	least := w.minSettle
	if p.ValidBefore == p.epoch.end {
		least = w.seconds(4) + 3
	}
	switch used := w.chain.lanes[p.Sender]; {
	case p.Seq < uint64(len(used)) && used[p.Seq].at.Before(since):
		return "its slot is used"
	case p.ValidBefore < uint64(since.Unix())+least:
		return "less than min_settle remains"
	}
	return ""
}

// createsState reports whether a payment certainly requires the surcharge (section 4.9).
func (w *world) createsState(p *payment) bool {
	_, hadTokens := w.chain.outside[holding{testnet.Asset, p.Recipient}]
	_, hadAccount := w.chain.inside[p.Recipient]
	return p.Payout || !w.inVault() && p.Seq == 0 || !hadTokens && !hadAccount
}

// admissionFault returns a limit of section 4.7 that a vote exceeds, or "".
func (w *world) admissionFault(p *payment, signer int) string {
	voter := p.epoch.members[signer]
	began, votes := voter.boot().from, uint64(0)
	for _, other := range w.payments.bySender[p.Sender] {
		if other.epoch == p.epoch && other.votes[signer] != nil && !other.forged && other.seen.After(began) && !other.certifiedBefore(signer) {
			votes++
		}
	}
	if refilled := uint64(time.Since(began).Hours()*float64(w.perPayer)) + 1; votes > w.perPayer+refilled {
		return "its payer has reached the limit"
	}
	return ""
}

// certifiedBefore reports whether a validator held a payment's QC without its own vote. Such a payment is sponsored
// anyway, so it counts toward no limit.
func (p *payment) certifiedBefore(signer int) bool {
	voter := p.epoch.members[signer]
	return !p.proved[voter].IsZero() && !p.proved[voter].After(p.holders[signer][voter]) && p.epoch.committee.Len() > 1
}
