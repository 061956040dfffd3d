package document

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// Why explains a payment's stage from one peer's point of view.
type Why struct {
	Schema string `json:"schema"`
	TxID   string `json:"tx_id"`
	// Steps lists the payment, the payment that it is waiting for, and so on. The last step is the root cause, and
	// there is always at least one.
	Steps []WhyStep `json:"steps"`
	// Asked lists the peers that were asked for the last step's payment. It is empty if this peer has the payment.
	Asked []AskedPeer `json:"asked"`
	// Funds are the funds of the last step's payer, according to this peer's chain node. It is null if they are
	// irrelevant or could not be read.
	Funds *Balance `json:"funds"`
	// Settlement describes the submission of the last step's payment to the chain. It is null unless the payment is
	// being settled, or was certified and is now EXPIRED or CONFLICTED.
	Settlement  *Settlement  `json:"settlement"`
	Convictions []Conviction `json:"convictions"` // proofs of equivocation in the lanes of the steps
	// FinalizedHeight and FinalizedTime describe the newest finalized block, against which valid_before is compared.
	// They are null before the first block. Stale is set if this peer's chain node has reported no block for too long.
	FinalizedHeight *string `json:"finalized_height"`
	FinalizedTime   *string `json:"finalized_time"` // chain seconds
	Stale           bool    `json:"stale"`
}

// WhySchema names the format of Why.
const WhySchema = "allegro.why/v1"

// WhyStep is one payment on the way to the root cause.
type WhyStep struct {
	TxID    string         `json:"tx_id"`
	Payment *Payment       `json:"payment"` // null if the payment is unknown
	Reason  fastpay.Reason `json:"reason"`
	Code    *string        `json:"code"`  // for refused: the reject code with the most weight
	About   []string       `json:"about"` // the validators that the reason concerns
	// On is the payment that the reason concerns: a rival, or the payment of the next step.
	On *string `json:"on"`
	// DeadlineOf is the payment whose expiry sets this payment's deadline. It is omitted if that is the payment itself.
	DeadlineOf string         `json:"deadline_of,omitempty"`
	Validators []Part         `json:"validators"` // by signer index
	Rivals     []RivalPayment `json:"rivals"`     // payments for the same slot, the strongest first
}

// Part describes one validator's response to a payment.
type Part struct {
	Validator   string  `json:"validator"`
	Index       int     `json:"index"`
	Weight      uint64  `json:"weight"`
	Voted       bool    `json:"voted"`
	VotedMicros *string `json:"voted_unix_micros"` // when this peer saw the vote; null if that was in an earlier run
	// Code, Text and Retryable describe the validator's last refusal, and RefusedMicros is when it first gave that
	// refusal. All are null if this peer received none. For INSUFFICIENT_FUNDS, Text contains the amounts and the block
	// that the validator used. They are unverified, and the wire has no separate fields for them.
	Code          *string `json:"code"`
	Text          *string `json:"text"`
	Retryable     *bool   `json:"retryable"`
	RefusedMicros *string `json:"refused_unix_micros"`
	// Reached reports whether this peer can reach the validator, SinceMicros when that last changed, and Problem why it
	// cannot. SinceMicros is null for this peer itself, and for a validator that it has not reached since it started.
	Reached     bool    `json:"reached"`
	SinceMicros *string `json:"since_unix_micros"`
	Problem     *string `json:"problem"`
	Head        *Head   `json:"head"` // the last state that it reported for its chain node
}

// RivalPayment is another payment for the same slot.
type RivalPayment struct {
	TxID       string   `json:"tx_id"`
	Stage      *string  `json:"stage"`
	Certified  bool     `json:"certified"`
	Validators []string `json:"validators"` // that voted for it
}

// AskedPeer is a peer that was asked for a payment, or a validator that could not be asked.
type AskedPeer struct {
	PeerID  string  `json:"peer_id"` // empty for a validator that is not connected
	Name    *string `json:"name"`
	Role    *string `json:"role"`
	Held    bool    `json:"held"`
	Problem *string `json:"problem"` // why it gave no answer
}

// Settlement describes the submission of a certified payment to the chain.
type Settlement struct {
	// Turn is the validator that is currently due to submit the payment. The order of attempts starts when the QC
	// forms, so it is null if this peer did not observe that, or if the payment has expired.
	Turn *string `json:"turn"`
	// Own describes this peer's own attempts. It is null unless the peer is a validator.
	Own *Submission `json:"own"`
}

// Submission describes a validator's attempts to settle a payment. A validator loses this record when it restarts, and
// keeps it for only the last 1,024 payments that failed or expired.
type Submission struct {
	Attempts   uint64  `json:"attempts"`
	LastMicros *string `json:"last_unix_micros"` // null before the first attempt
	Result     *string `json:"result"`           // of the last attempt, as labelled in the metrics
	Problem    *string `json:"problem"`          // why it failed; null if it did not
}

// Conviction is a proof that a payer or validator signed two conflicting payments or votes.
type Conviction struct {
	Kind     string `json:"kind"`     // "payer" or "validator"
	Offender string `json:"offender"` // an account or a validator's name
	TxA      string `json:"tx_a"`
	TxB      string `json:"tx_b"`
}

// RecordOf looks up a payment in memory or on disk.
type RecordOf func(id fastpay.ID) (rec replica.Record, ok bool, err error)

// Why explains a payment's stage. stale reports that the peer's chain node has reported no block for too long. The
// caller fills in Asked, Funds and Settlement. Any error comes from the lookup function.
func (d *Describer) Why(id fastpay.ID, stale bool, of RecordOf) (Why, error) {
	doc := Why{Schema: WhySchema, TxID: id.Hex(), Steps: []WhyStep{}, Asked: []AskedPeer{}, Convictions: []Conviction{}, Stale: stale}
	members := make(map[common.Hash][]p2p.MemberInfo)
	for _, c := range d.rules.Committees() {
		members[c.ID()] = d.node.Members(c.ID())
	}
	outlook := fastpay.Outlook{
		Stale:    stale,
		Reached:  func(c *fastpay.Committee) []bool { return reachedOf(members[c.ID()]) },
		Unfunded: func(c *fastpay.Committee) []bool { return unfundedOf(members[c.ID()]) },
	}
	var steps []fastpay.Step
	var finalized fastpay.Block
	var evidence []*fastpay.Evidence
	d.replica.Read(func(b *fastpay.Board) {
		steps, finalized, evidence = b.Trace(id, outlook), b.Finalized(), b.Evidence()
	})
	if finalized.Hash != (common.Hash{}) {
		doc.FinalizedHeight, doc.FinalizedTime = Decimal(finalized.Number), Decimal(finalized.Time)
	}
	lanes := make(map[common.Hash]bool)
	for i := range steps {
		rec, known, err := of(steps[i].ID)
		if err != nil {
			return Why{}, err
		}
		if known {
			lanes[rec.Tx.LaneID()] = true
		}
		doc.Steps = append(doc.Steps, d.whyStep(&steps[i], &rec, known, members, outlook, finalized))
	}
	for _, e := range evidence {
		if a, _ := e.Payments(); lanes[a.LaneID()] {
			doc.Convictions = append(doc.Convictions, d.conviction(e))
		}
	}
	return doc, nil
}

func (d *Describer) whyStep(s *fastpay.Step, rec *replica.Record, known bool, members map[common.Hash][]p2p.MemberInfo, o fastpay.Outlook, finalized fastpay.Block) WhyStep {
	doc := WhyStep{TxID: s.ID.Hex(), Reason: s.Reason, About: []string{}, Validators: []Part{}, Rivals: []RivalPayment{}}
	if !known {
		return doc
	}
	payment, listed := d.PaymentOf(rec)
	if !listed {
		return doc
	}
	doc.Payment = &payment
	c, _ := d.rules.Committee(rec.Tx.CommitteeID()) // PaymentOf has found it
	if !s.Held {
		// The payment was evicted from memory and loaded from disk.
		s.Case = d.storedCase(rec, c, o, finalized)
		s.Diagnosis = fastpay.Diagnose(&s.Case)
	}
	doc.Reason, doc.Code = s.Reason, OrNull(string(s.Code))
	for _, i := range s.Members {
		doc.About = append(doc.About, d.name(c, i))
	}
	doc.On, doc.DeadlineOf = hashOrNull(s.On), omitZero(s.Case.DeadlineOf)
	for _, m := range members[c.ID()] {
		doc.Validators = append(doc.Validators, d.part(&m, rec, c, payment.Heads))
	}
	for _, r := range s.Case.Rivals {
		rival := RivalPayment{TxID: r.ID.Hex(), Stage: OrNull(string(r.Stage)), Certified: r.Certified, Validators: []string{}}
		for i, voted := range r.Voted {
			if voted {
				rival.Validators = append(rival.Validators, d.name(c, i))
			}
		}
		doc.Rivals = append(doc.Rivals, rival)
	}
	return doc
}

// storedCase builds the case of a payment that exists only on disk, without its dependencies and rivals.
func (d *Describer) storedCase(rec *replica.Record, c *fastpay.Committee, o fastpay.Outlook, finalized fastpay.Block) fastpay.Case {
	out := fastpay.Case{
		Committee: c, Stage: rec.Stage, Evidence: rec.Evidence, ValidBefore: rec.Tx.Envelope().ValidBefore, Finalized: finalized.Time,
		Stale: o.Stale, Voted: make([]bool, c.Len()), Reached: o.Reached(c), Refusals: make([]*fastpay.Reject, c.Len()), Home: -1,
	}
	if c.LaneKind() == fastpay.SubBlockLane {
		out.Home = rec.Tx.Home(c)
	}
	for _, cert := range rec.Certificates {
		out.Voted[cert.Signer()] = true
	}
	for signer, reject := range rec.Rejects {
		out.Refusals[signer] = &reject
	}
	return out
}

func (d *Describer) part(m *p2p.MemberInfo, rec *replica.Record, c *fastpay.Committee, heads []Head) Part {
	doc := Part{
		Validator: d.name(c, m.Index), Index: m.Index, Weight: m.Weight,
		Voted:       slices.ContainsFunc(rec.Certificates, func(cert *fastpay.Certificate) bool { return cert.Signer() == m.Index }),
		VotedMicros: microsOrNull(rec.Timeline.Votes[m.Index]),
		Reached:     m.Reached(), SinceMicros: microsOrNull(m.Since), Problem: OrNull(unreachedReason(m)),
	}
	if r, refused := rec.Rejects[m.Index]; refused && !doc.Voted {
		doc.Code, doc.Text, doc.Retryable = new(string(r.Code)), new(r.Text), new(r.Retryable)
		doc.RefusedMicros = microsOrNull(rec.Timeline.Refused[m.Index])
	}
	if i := slices.IndexFunc(heads, func(h Head) bool { return h.Validator == doc.Validator }); i >= 0 {
		doc.Head = &heads[i]
	}
	return doc
}

func (d *Describer) conviction(e *fastpay.Evidence) Conviction {
	a, b := e.Payments()
	doc := Conviction{Kind: "payer", Offender: a.Sender().Hex(), TxA: a.ID().Hex(), TxB: b.ID().Hex()}
	if signer, member := e.Signer(); member {
		doc.Kind, doc.Offender = "validator", d.memberName(e.CommitteeID(), signer)
	}
	return doc
}

// reachedOf reports which validators of a committee are reachable, by signer index.
func reachedOf(members []p2p.MemberInfo) []bool {
	out := make([]bool, len(members))
	for i := range members {
		out[i] = members[i].Reached()
	}
	return out
}

// unfundedOf reports which of a committee's members cannot pay the chain's fees, by signer index.
func unfundedOf(members []p2p.MemberInfo) []bool {
	out := make([]bool, len(members))
	for i := range members {
		out[i] = slices.Contains(members[i].Lacks, p2p.LackFees)
	}
	return out
}

// TurnOf returns the name of the validator that submits a payment at the given attempt.
func (d *Describer) TurnOf(tx *fastpay.Tx, attempt uint64) (string, bool) {
	c, ok := d.rules.Committee(tx.CommitteeID())
	if !ok {
		return "", false
	}
	return d.name(c, tx.Lane().Home(c, attempt)), true
}

// AskedOf describes the peers that were asked for a payment.
func AskedOf(asked []replica.Asked) []AskedPeer {
	out := []AskedPeer{}
	for _, a := range asked {
		doc := AskedPeer{PeerID: a.Peer.ID.String(), Name: OrNull(a.Peer.Name), Role: OrNull(string(a.Peer.Role)), Held: a.Held}
		if a.Err != nil {
			doc.Problem = new(a.Err.Error())
		}
		out = append(out, doc)
	}
	return out
}
