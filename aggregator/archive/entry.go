package archive

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// entry is an archived payment. It is immutable once built.
type entry struct {
	position uint64 // order of arrival, from 1
	record   replica.Record
	// finalAt is when this peer saw the payment become final, or zero.
	finalAt time.Time
}

// entryBytes estimates the size of a stored entry of n bytes, including its index keys.
func entryBytes(n int) uint64 { return uint64(n) + 256 }

// merge combines an entry with the replica's current record. old is nil for a new payment.
func merge(old *entry, now replica.Record, at time.Time) *entry {
	e := &entry{record: now}
	var known replica.Timeline
	if old != nil {
		e.position, e.finalAt, known = old.position, old.finalAt, old.record.Timeline
		// A final outcome never changes. An inclusion that an earlier run saw is kept until the lane has been read from
		// the node again.
		if was := &old.record; was.Final || was.Outcome != nil && now.Outcome == nil && now.Unread {
			e.record.Stage, e.record.Final, e.record.Outcome, e.record.Evidence = was.Stage, was.Final, was.Outcome, was.Evidence
		}
		e.record.Certificates = mergeVotes(old.record.Certificates, now.Certificates)
		if old.record.QC != nil {
			e.record.QC = old.record.QC // any QC would do, but clients have already seen this one
		}
	}
	if e.record.Final && e.finalAt.IsZero() {
		e.finalAt = at
	}
	e.record.Timeline = mergeTimelines(known, now.Timeline, e.record.Stage)
	return e
}

// mergeVotes returns one vote of each signer, in signer order. The Board lacks the known votes if it has evicted the payment
// and received it again.
func mergeVotes(known, now []*fastpay.Certificate) []*fastpay.Certificate {
	votes := slices.Concat(now, known)
	slices.SortStableFunc(votes, func(a, b *fastpay.Certificate) int { return a.Signer() - b.Signer() })
	return slices.CompactFunc(votes, func(a, b *fastpay.Certificate) bool { return a.Signer() == b.Signer() })
}

// mergeTimelines adds this run's events to those of earlier runs. The first occurrence of an event is kept, with the
// latest height that the replica reports for it.
func mergeTimelines(known, now replica.Timeline, stage fastpay.Stage) replica.Timeline {
	var events []replica.Event
	for _, e := range slices.Concat(known.Events, now.Events) {
		e.At = fromMicros(micros(e.At)) // round to the stored precision
		seen := slices.IndexFunc(events, func(o replica.Event) bool { return o.Kind == e.Kind && o.Signer == e.Signer })
		switch {
		case seen < 0 && e.Kind.Holds(stage):
			events = append(events, e)
		case seen >= 0 && events[seen].At.Equal(e.At):
			events[seen].Height = e.Height
		}
	}
	t := timelineOf(events, known.NextBlock)
	if !t.QC.IsZero() && t.QC.Equal(fromMicros(micros(now.QC))) { // this run saw the QC form
		t.NextBlock = fromMicros(micros(now.NextBlock))
	}
	return t
}

// timelineOf builds a timeline from its events.
func timelineOf(events []replica.Event, next time.Time) replica.Timeline {
	t := replica.Timeline{Events: events, NextBlock: next, Votes: make(map[int]time.Time)}
	for _, e := range events {
		switch e.Kind {
		case replica.EventFirstSeen:
			t.FirstSeen = e.At
		case replica.EventVote:
			t.Votes[e.Signer] = e.At
		case replica.EventCertified:
			t.QC, t.HeightAtQC = e.At, e.Height
		case replica.EventQueued:
			t.Queued = e.At
		case replica.EventIncluded:
			t.Included = e.At
		case replica.EventFinalized:
			t.Finalized = e.At
		}
	}
	return t
}

// chainTx returns the hash of the chain transaction that executed a payment, if any.
func chainTx(stage fastpay.Stage, o *tx76.Outcome) (common.Hash, bool) {
	if !stage.Executed() {
		return common.Hash{}, false
	}
	return o.TxHash, true
}

// storedEntry is the stored form of an entry. Times are Unix microseconds, or 0 if unset.
type storedEntry struct {
	Position     uint64
	Payer, Payee common.Address
	Tx           []byte
	Certificates [][]byte
	QC           []uint64 // indexes into Certificates; empty without a QC
	Stage        string
	Final        bool
	FinalAt      uint64
	Outcome      *storedOutcome  `rlp:"nil"`
	Evidence     *storedEvidence `rlp:"nil"`
	Rejects      []storedReject
	Events       []storedEvent
	NextBlock    uint64
}

// storedOutcome is the stored form of a [tx76.Outcome].
type storedOutcome struct {
	Sender      common.Address
	NonceKey    *uint256.Int
	Nonce       uint64
	TxHash      common.Hash
	BlockHash   common.Hash
	BlockNumber uint64
	BlockTime   uint64
	TxIndex     uint64
	Success     bool
	Attempted   common.Hash
	Outflow     common.Hash
	Transfers   []storedTransfer
	Plain       uint64
	OutOfGas    bool            `rlp:"optional"`
	Blocked     []storedBlocked `rlp:"optional"`
}

// storedBlocked is the stored form of a [tx76.Blocked].
type storedBlocked struct {
	Transfer storedTransfer
	Claimant common.Address
	Receipt  string
}

// storedEvidence is the stored form of a [fastpay.StageEvidence].
type storedEvidence struct {
	Cause       string
	BlockNumber uint64
	BlockHash   common.Hash
	BlockTime   uint64
	ChainTx     common.Hash
	Outflow     common.Hash
	Parent      common.Hash
	Claimant    common.Address `rlp:"optional"`
	Receipt     string         `rlp:"optional"`
}

type storedTransfer struct {
	Token, From, To common.Address
	Amount          *uint256.Int
	Memo            common.Hash
}

type storedReject struct {
	Signer    uint64
	Code      string
	Text      string
	Retryable bool
}

type storedEvent struct {
	Kind   string
	At     uint64
	Height uint64
	Signer uint64
}

func (e *entry) encode() ([]byte, error) {
	r := &e.record
	env := r.Tx.Envelope()
	s := storedEntry{
		Position: e.position, Payer: env.Sender, Payee: env.Recipient, Tx: r.Tx.Encode(), Stage: string(r.Stage), Final: r.Final, FinalAt: micros(e.finalAt),
		Outcome: storeOutcome(r.Outcome), Evidence: storeEvidence(r.Evidence), NextBlock: micros(r.Timeline.NextBlock),
	}
	for i, c := range r.Certificates {
		s.Certificates = append(s.Certificates, c.Encode())
		if r.QC != nil && slices.ContainsFunc(r.QC.Certificates(), func(q *fastpay.Certificate) bool { return q.Signer() == c.Signer() }) {
			s.QC = append(s.QC, uint64(i))
		}
	}
	for _, signer := range slices.Sorted(maps.Keys(r.Rejects)) {
		reject := r.Rejects[signer]
		s.Rejects = append(s.Rejects, storedReject{uint64(signer), string(reject.Code), reject.Text, reject.Retryable})
	}
	for _, event := range r.Timeline.Events {
		s.Events = append(s.Events, storedEvent{string(event.Kind), micros(event.At), event.Height, uint64(event.Signer)})
	}
	value, err := rlp.EncodeToBytes(&s)
	if err != nil {
		return nil, fmt.Errorf("encoding payment %s: %w", r.Tx.ID(), err)
	}
	return value, nil
}

// decodeStored decodes the stored form without verifying it.
func decodeStored(value []byte) (*storedEntry, error) {
	s := new(storedEntry)
	if err := rlp.DecodeBytes(value, s); err != nil {
		return nil, fmt.Errorf("store is damaged: archived payment: %w", err)
	}
	return s, nil
}

// entry checks the stored form against the rules, which may have changed since the payment was stored.
func (s *storedEntry) entry(rules *fastpay.Rules) (*entry, error) {
	tx, certificates, err := rules.ParseStored(s.Tx, s.Certificates)
	if err != nil {
		return nil, err
	}
	committee, ok := rules.Committee(tx.CommitteeID())
	if !ok {
		return nil, fastpay.WrongCommittee
	}
	e := &entry{position: s.Position, finalAt: fromMicros(s.FinalAt), record: replica.Record{
		Tx: tx, Certificates: certificates, Stage: fastpay.Stage(s.Stage), Final: s.Final, Outcome: s.Outcome.outcome(), Evidence: s.Evidence.evidence(),
	}}
	var signed []*fastpay.Certificate
	for i, c := range certificates {
		if slices.Contains(s.QC, uint64(i)) {
			signed = append(signed, c)
		}
	}
	e.record.QC = fastpay.NewQC(committee, tx, signed)
	e.record.Rejects = s.rejects()
	var events []replica.Event
	for _, v := range s.Events {
		events = append(events, replica.Event{Kind: replica.EventKind(v.Kind), At: fromMicros(v.At), Height: v.Height, Signer: int(v.Signer)})
	}
	e.record.Timeline = timelineOf(events, fromMicros(s.NextBlock))
	return e, nil
}

// rejects returns the validators' refusals by signer index.
func (s *storedEntry) rejects() map[int]fastpay.Reject {
	out := make(map[int]fastpay.Reject)
	for _, r := range s.Rejects {
		out[int(r.Signer)] = fastpay.Reject{Code: fastpay.Code(r.Code), Text: r.Text, Retryable: r.Retryable}
	}
	return out
}

func storeOutcome(o *tx76.Outcome) *storedOutcome {
	if o == nil {
		return nil
	}
	s := &storedOutcome{
		o.Sender, &o.NonceKey, o.Nonce, o.TxHash, o.BlockHash, o.BlockNumber, o.BlockTime, o.TxIndex, o.Success, o.Attempted, o.Outflow, nil, uint64(o.Plain),
		o.OutOfGas, nil,
	}
	for i := range o.Transfers {
		s.Transfers = append(s.Transfers, storeTransfer(&o.Transfers[i]))
	}
	for i := range o.Blocked {
		b := &o.Blocked[i]
		s.Blocked = append(s.Blocked, storedBlocked{storeTransfer(&b.Transfer), b.Claimant, b.Receipt})
	}
	return s
}

func storeTransfer(t *tx76.MemoTransfer) storedTransfer {
	return storedTransfer{t.Token, t.From, t.To, &t.Amount, t.Memo}
}

func (t *storedTransfer) transfer() tx76.MemoTransfer {
	return tx76.MemoTransfer{Token: t.Token, From: t.From, To: t.To, Amount: *t.Amount, Memo: t.Memo}
}

func (s *storedOutcome) outcome() *tx76.Outcome {
	if s == nil {
		return nil
	}
	o := &tx76.Outcome{
		Sender: s.Sender, NonceKey: *s.NonceKey, Nonce: s.Nonce, TxHash: s.TxHash, BlockHash: s.BlockHash, BlockNumber: s.BlockNumber,
		BlockTime: s.BlockTime, TxIndex: s.TxIndex, Success: s.Success, Attempted: s.Attempted, Outflow: s.Outflow, Plain: int(s.Plain),
		OutOfGas: s.OutOfGas,
	}
	for i := range s.Transfers {
		o.Transfers = append(o.Transfers, s.Transfers[i].transfer())
	}
	for i := range s.Blocked {
		b := &s.Blocked[i]
		o.Blocked = append(o.Blocked, tx76.Blocked{Transfer: b.Transfer.transfer(), Claimant: b.Claimant, Receipt: b.Receipt})
	}
	return o
}

// micros converts a time to Unix microseconds, and the zero time to 0.
func micros(t time.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	return uint64(t.UnixMicro())
}

// fromMicros is the inverse of micros.
func fromMicros(micros uint64) time.Time {
	if micros == 0 {
		return time.Time{}
	}
	return time.UnixMicro(int64(micros))
}

func storeEvidence(e *fastpay.StageEvidence) *storedEvidence {
	if e == nil {
		return nil
	}
	return &storedEvidence{string(e.Cause), e.Block.Number, e.Block.Hash, e.Block.Time, e.ChainTx, e.Outflow, e.Parent, e.Claimant, e.Receipt}
}

func (s *storedEvidence) evidence() *fastpay.StageEvidence {
	if s == nil {
		return nil
	}
	return &fastpay.StageEvidence{
		Cause: fastpay.Cause(s.Cause), Block: fastpay.Block{Number: s.BlockNumber, Hash: s.BlockHash, Time: s.BlockTime},
		ChainTx: s.ChainTx, Outflow: s.Outflow, Parent: s.Parent, Claimant: s.Claimant, Receipt: s.Receipt,
	}
}
