package simulator

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

// payments is the reference for what has been signed: every payment and vote that any honest peer or dishonest
// participant has held.
type payments struct {
	byID     map[fastpay.ID]*payment
	all      []*payment // in order of appearance
	bySender map[common.Address][]*payment
	// drafts holds the time at which each honest payment was signed. Dishonest participants must not learn of it before
	// it is sent, so it is recorded only then.
	drafts    map[fastpay.ID]time.Time
	malformed map[fastpay.ID]bool     // ids and proposals that no peer may hold
	roots     map[signedRoot]*signing // that honest validators have asked their signers for
	accepted  wake.Broadcast          // a payee has accepted a payment at CERTIFIED
}

type payment struct {
	fastpay.Envelope
	id    fastpay.ID
	tx    *fastpay.Tx
	epoch *epoch
	seen  time.Time
	votes map[int]*fastpay.Certificate // by signer
	// holders records since when honest validators have held each vote, by signer.
	holders map[int]map[*host]time.Time
	// certifiable is when the honest votes sufficed for a QC, if all dishonest validators vote too.
	certifiable time.Time
	// proved records since when honest peers have held its QC.
	proved map[*host]time.Time
	// spare holds the signers whose votes appeared when the others already formed a quorum.
	spare map[int]bool
	// ended records since when peers have reported that it will not be executed.
	ended map[*host]time.Time
	// pushed has an entry for each dishonest validator that was connected to its payee when it appeared: the time at which
	// the payee first submitted it to that validator, or zero.
	pushed map[*host]time.Time
	// ordered is when its payee accepted it. accepted is the same time, but only if that was at CERTIFIED.
	ordered, accepted time.Time
	// rejected is when its payer first reported it as REJECTED.
	rejected    time.Time
	submissions []*submission

	byRival   bool // a second wallet has signed it, and the owner has not confirmed that this wallet has stopped
	forged    bool // its votes are from the keys of a former committee
	submitted bool // a dishonest submitter has sent it to an ordinary account's lane
}

func newPayments() payments {
	return payments{
		byID: make(map[fastpay.ID]*payment), bySender: make(map[common.Address][]*payment),
		drafts: make(map[fastpay.ID]time.Time), malformed: make(map[fastpay.ID]bool), roots: make(map[signedRoot]*signing),
	}
}

func (p *payment) debit() int64 { return int64(p.Amount.Uint64() + p.Fee.Uint64()) }

// maxCost returns the most that the gas of its transaction costs in ordinary accounts.
func (p *payment) maxCost() int64 {
	return int64(p.MaxFee.Uint64() * p.epoch.committee.Gas().Limit / 1e12)
}

// feeRecipient returns the account that receives the fee in ordinary accounts, or zero.
func (p *payment) feeRecipient() common.Address { return p.epoch.committee.FeeRecipient(p.Lane()) }

func (p *payment) isCertifiable() bool { return !p.certifiable.IsZero() }

// qc returns a QC from the known votes, or nil if they are too few.
func (p *payment) qc() *fastpay.QC {
	if !isQuorum(p.epoch.committee, func(i int) bool { return p.votes[i] != nil }) {
		return nil
	}
	return fastpay.NewQC(p.epoch.committee, p.tx, p.certificates())
}

func (p *payment) certificates() []*fastpay.Certificate {
	return slices.SortedFunc(maps.Values(p.votes), func(a, b *fastpay.Certificate) int { return cmp.Compare(a.Signer(), b.Signer()) })
}

// The methods of world in this file require mu.

// record adds a payment of a known committee.
func (w *world) record(tx *fastpay.Tx, c *fastpay.Committee) *payment {
	if p := w.payments.byID[tx.ID()]; p != nil {
		return p
	}
	p := &payment{
		Envelope: tx.Envelope(), id: tx.ID(), tx: tx, epoch: w.epochOf(c.ID()), seen: time.Now(),
		votes: make(map[int]*fastpay.Certificate), holders: make(map[int]map[*host]time.Time), proved: make(map[*host]time.Time),
		pushed: make(map[*host]time.Time), spare: make(map[int]bool), ended: make(map[*host]time.Time),
	}
	if signed := w.payments.drafts[p.id]; !signed.IsZero() {
		p.seen = signed
	}
	w.payments.byID[p.id], w.payments.all = p, append(w.payments.all, p)
	w.payments.bySender[p.Sender] = append(w.payments.bySender[p.Sender], p)
	w.result.counts["payments sent"]++
	w.logLocked("sent: %s", w.describe(p))
	w.news.Notify()
	return p
}

func (w *world) describe(p *payment) string {
	var text bytes.Buffer
	fmt.Fprintf(&text, "%s (%s #%d pays %s %s, prev %s, until %d", short(p.id), w.nameOf(p.Sender), p.Seq, w.nameOf(p.Recipient),
		money(p.Amount.Uint64()), short(p.Prev), w.clock(p.ValidBefore))
	if p.Restart != 0 {
		fmt.Fprintf(&text, ", restart %d", w.clock(p.Restart))
	}
	for _, id := range p.Parents {
		fmt.Fprintf(&text, ", cites %s", short(id))
	}
	if p.Payout {
		text.WriteString(", payout")
	}
	if p.epoch != w.epochs[0] {
		fmt.Fprintf(&text, ", epoch %d", p.epoch.committee.Epoch())
	}
	return text.String() + ")"
}

// recordVote adds a vote. seenAt is the honest peer that holds it, or nil.
func (w *world) recordVote(p *payment, vote *fastpay.Certificate, seenAt *host) {
	signer := vote.Signer()
	voter := p.epoch.members[signer]
	if p.votes[signer] == nil {
		p.spare[signer] = isQuorum(p.epoch.committee, func(i int) bool { return p.votes[i] != nil })
		p.votes[signer], p.holders[signer] = vote, make(map[*host]time.Time)
		if !voter.dishonest && !p.forged {
			w.checkVote(p, vote, seenAt == voter)
		}
	}
	if seenAt == voter && !p.forged {
		w.noteLostVote(voter, p, vote)
	}
	if seenAt != nil && p.holders[signer][seenAt].IsZero() {
		p.holders[signer][seenAt] = time.Now()
	}
	if !p.isCertifiable() && !p.forged && isQuorum(p.epoch.committee, func(i int) bool { return p.votes[i] != nil || p.epoch.members[i].dishonest }) {
		p.certifiable = time.Now()
		w.result.counts["payments certified"]++
		w.logLocked("certified: %s", short(p.id))
		w.checkCertified(p)
	}
}

// isPending reports whether the chain can still execute a payment.
func (w *world) isPending(p *payment) bool {
	return p.Seq >= w.chain.nonce(p.Sender) && p.ValidBefore > chainNow()
}

// pendingAt returns a function that reports whether a payment's slot was unused at a time.
func (w *world) pendingAt(t time.Time) func(*payment) bool {
	return func(p *payment) bool { return w.slotFreeAt(p.Sender, p.Seq, t) }
}

// predecessors returns the known payments that a payment reaches through prev and whose slots are unused.
func (w *world) predecessors(p *payment) (path []*payment) {
	for prev := w.payments.byID[p.Prev]; prev != nil && prev.Sender == p.Sender && prev.Seq >= w.chain.nonce(p.Sender); prev = w.payments.byID[prev.Prev] {
		path = append(path, prev)
	}
	return path
}

// ancestors returns a payment and the known payments that it reaches through prev and parents. It does not continue
// past a payment for which follow is false.
func (w *world) ancestors(p *payment, follow func(*payment) bool) []*payment {
	found := []*payment{p}
	for i := 0; i < len(found); i++ {
		for _, id := range append([]fastpay.ID{found[i].Prev}, found[i].Parents...) {
			if next := w.payments.byID[id]; next != nil && follow(next) && !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return found
}
