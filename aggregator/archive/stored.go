package archive

import (
	"bytes"
	"fmt"
	"hash/maphash"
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

// fingerprint identifies the stored form of an entry, so that an update of a cached entry requires no read.
type fingerprint struct {
	size int
	hash uint64
}

var fingerprintSeed = maphash.MakeSeed()

func fingerprintOf(stored []byte) fingerprint {
	return fingerprint{len(stored), maphash.Bytes(fingerprintSeed, stored)}
}

// entryEncoder encodes entries in reusable memory. A payment is encoded again after each of its changes.
type entryEncoder struct {
	stored storedEntry
	parts  []byte // the payment and its certificates
	value  bytes.Buffer
}

// encode returns an entry's stored form, which is valid until the next call.
func (enc *entryEncoder) encode(e *entry) ([]byte, error) {
	r, s := &e.record, &enc.stored
	enc.parts = r.Tx.AppendTo(enc.parts[:0])
	*s = storedEntry{
		Position: e.position, Payer: r.Tx.Sender(), Payee: r.Tx.Recipient(), Tx: enc.parts, Stage: string(r.Stage), Final: r.Final, FinalAt: micros(e.finalAt),
		Outcome: storeOutcome(r.Outcome), Evidence: storeEvidence(r.Evidence), NextBlock: micros(r.Timeline.NextBlock),
		Certificates: s.Certificates[:0], QC: s.QC[:0], Events: s.Events[:0],
	}
	for i, c := range r.Certificates {
		start := len(enc.parts)
		enc.parts = c.AppendTo(enc.parts)
		s.Certificates = append(s.Certificates, enc.parts[start:])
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
	enc.value.Reset()
	if err := rlp.Encode(&enc.value, s); err != nil {
		return nil, fmt.Errorf("encoding payment %s: %w", r.Tx.ID(), err)
	}
	return enc.value.Bytes(), nil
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
