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
	malformed map[fastpay.ID]bool // ids that no peer may hold
	roots     map[signedRoot]bool // that honest validators have signed
	accepted  wake.Broadcast      // a payee has accepted a payment at CERTIFIED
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
	// ended records which peers have reported that it will not be executed.
	ended map[*host]bool
	// accepted is when its payee accepted it at CERTIFIED.
	accepted time.Time

	rejected  bool // its payer has reported it as REJECTED
	forged    bool // its votes are from the keys of a former committee
	submitted bool // a dishonest submitter has sent it to an ordinary account's lane
}

func newPayments() payments {
	return payments{
		byID: make(map[fastpay.ID]*payment), bySender: make(map[common.Address][]*payment),
		drafts: make(map[fastpay.ID]time.Time), malformed: make(map[fastpay.ID]bool), roots: make(map[signedRoot]bool),
	}
}

func (p *payment) debit() int64 { return int64(p.Amount.Uint64() + p.Fee.Uint64()) }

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
		ended: make(map[*host]bool),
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
		p.votes[signer], p.holders[signer] = vote, make(map[*host]time.Time)
		if !voter.dishonest && !p.forged {
			w.checkVote(p, vote, seenAt == voter)
		}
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
