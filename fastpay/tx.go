package fastpay

import (
	"bytes"
	"crypto/ecdsa"
	"fmt"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Tx is a verified FastPayTx: an envelope of a known committee with its payer's
// valid signature. Immutable; safe for concurrent use.
type Tx struct {
	env       Envelope
	signature []byte
	id        ID
	lane      common.Hash
}

// txBody is the RLP form of a FastPayTx.
type txBody struct {
	Envelope  Envelope
	Signature []byte
}

// encode returns the bytes of a FastPayTx.
func (b *txBody) encode() []byte {
	var buf [maxEnvelope]byte
	env := b.Envelope.appendTo(buf[:0])
	size := len(env) + int(rlp.BytesSize(b.Signature))
	out := append(appendList(make([]byte, 0, size+4), size), env...)
	return appendString(out, b.Signature)
}

// decode reads what encode writes, and nothing else. The signature is a part of raw. It
// returns the envelope's bytes.
func (b *txBody) decode(raw []byte) (envelope []byte, err error) {
	r := readList(raw)
	envelope = r.raw()
	b.Signature = r.bytes()
	if err := r.end(); err != nil {
		return nil, err
	}
	return envelope, b.Envelope.decode(envelope)
}

// SignTx signs an envelope with a secp256k1 account key and returns the
// verified payment. It fails where [Rules.ParseTx] would.
func (r *Rules) SignTx(e Envelope, key *ecdsa.PrivateKey) (*Tx, error) {
	c, err := r.checkEnvelope(&e, r.checkPolicy)
	if err != nil {
		return nil, err
	}
	if owner := crypto.PubkeyToAddress(key.PublicKey); owner != e.Sender {
		return nil, invalid("signature is from %s, but the sender is %s", owner, e.Sender)
	}
	id := c.TxID(&e)
	sig, err := tx76.SignSecp256k1(c.scheme.signHash(c, e, id), key)
	if err != nil {
		return nil, fmt.Errorf("signing payment: %w", err)
	}
	return &Tx{env: e, signature: sig, id: id, lane: e.Lane().ID()}, nil
}

// TxID is the one identity of a payment of the committee.
func (c *Committee) TxID(e *Envelope) ID { return c.scheme.txID(c, *e, nil) }

// TxID is the identity of a payment of one of the network's committees.
func (r *Rules) TxID(e *Envelope) ID {
	if c, known := r.Committee(e.CommitteeID); known {
		return c.TxID(e)
	}
	return e.ID()
}

// NewTx puts an envelope and the signature that its payer made elsewhere together, and
// verifies the payment. It fails where [Rules.ParseTx] would.
func (r *Rules) NewTx(e Envelope, signature []byte) (*Tx, error) {
	body := txBody{e, signature}
	return r.ParseTx(body.encode())
}

// CheckEnvelope applies everything that does not depend on the signature: form, a known
// committee and the rules of the network. Only an envelope that passes is worth signing.
func (r *Rules) CheckEnvelope(e *Envelope) error {
	_, err := r.checkEnvelope(e, r.checkPolicy)
	return err
}

// checkEnvelope returns the envelope's committee.
func (r *Rules) checkEnvelope(e *Envelope, policy func(*Envelope) error) (*Committee, error) {
	c, err := r.committee(e.CommitteeID)
	if err != nil {
		return nil, err
	}
	if err := e.check(c); err != nil {
		return nil, err
	}
	return c, policy(e)
}

// ParseTx decodes and verifies a FastPayTx: canonical form, a known committee,
// the rules of the network, and the payer's signature.
func (r *Rules) ParseTx(raw []byte) (*Tx, error) {
	return r.parseTx(raw, r.checkPolicy, noMemory{})
}

// parseTx asks a policy once the form is good and before the signature is
// verified, which costs the most. What is held is not verified again.
func (r *Rules) parseTx(raw []byte, policy func(*Envelope) error, held Memory) (*Tx, error) {
	var body txBody
	envelope, err := body.decode(raw)
	if err != nil {
		return nil, invalid("payment is not canonical rlp: %v", err)
	}
	c, err := r.checkEnvelope(&body.Envelope, policy)
	if err != nil {
		return nil, err
	}
	return verifyTx(c, &body, c.scheme.txID(c, body.Envelope, envelope), held)
}

// verifyTx checks the payer's signature over the chain transaction that the
// envelope stands for. The body's form has been checked. A payment that is held comes back
// as the very value that is.
func verifyTx(c *Committee, body *txBody, id ID, held Memory) (*Tx, error) {
	if tx, ok := held.Tx(id); ok && bytes.Equal(tx.signature, body.Signature) {
		return tx, nil
	}
	sig := body.Signature
	if len(sig) > maxSignature {
		return nil, invalid("signature has %d bytes: must be at most %d", len(sig), maxSignature)
	}
	sender, kind, err := tx76.Recover(c.scheme.signHash(c, body.Envelope, id), sig)
	switch {
	case err != nil:
		return nil, invalid("signature: %v", err)
	case kind == tx76.Keychain:
		return nil, invalid("signature is from a keychain key: sign with the account's own key")
	case kind == tx76.Secp256k1 && !tx76.IsCanonicalSecp256k1(sig):
		return nil, invalid("signature is not canonical: expected r, low s, and v of 27 or 28")
	case sender != body.Envelope.Sender:
		return nil, invalid("signature is from %s, but the sender is %s", sender, body.Envelope.Sender)
	}
	return body.tx(id), nil
}

// tx returns the payment with a copy of the signature, so that it does not keep the whole message in memory.
func (b *txBody) tx(id ID) *Tx {
	return &Tx{env: b.Envelope, signature: bytes.Clone(b.Signature), id: id, lane: b.Envelope.Lane().ID()}
}

// ID is the tx id.
func (t *Tx) ID() ID { return t.id }

// Envelope returns a copy of what the payer authorised. Do not modify Parents.
func (t *Tx) Envelope() Envelope { return t.env }

// LaneID is the id of the lane the payment stands in.
func (t *Tx) LaneID() common.Hash { return t.lane }

// Lane is the lane the payment stands in.
func (t *Tx) Lane() Lane { return t.env.Lane() }

// Seq is the slot in the lane.
func (t *Tx) Seq() uint64 { return t.env.Seq }

// CommitteeID names the committee that the payment is for.
func (t *Tx) CommitteeID() common.Hash { return t.env.CommitteeID }

// Sender is the payer.
func (t *Tx) Sender() common.Address { return t.env.Sender }

// Recipient is the payee.
func (t *Tx) Recipient() common.Address { return t.env.Recipient }

// Amount is in token units.
func (t *Tx) Amount() uint256.Int { return t.env.Amount }

// Signature is the payer's, as the chain wants it. Do not modify.
func (t *Tx) Signature() []byte { return t.signature }

// Encode returns the canonical bytes `[envelope, signature]`. They are made each time: kept, they
// would be a sixth of what a payment needs.
func (t *Tx) Encode() []byte {
	body := txBody{t.env, t.signature}
	return body.encode()
}

// Transaction is the chain transaction with the payer's signature, ready for a
// sponsor's. The caller owns it.
func (t *Tx) Transaction(c *Committee) *tx76.Transaction {
	tx := t.env.Transaction(c)
	tx.Signature = t.signature
	return tx
}

// Payment is one verified item of a tx message: a payment and the QCs of
// parents that its sender sends along.
type Payment struct {
	Tx      *Tx
	Parents []*QC
}

// paymentBody is the RLP form of an item of a tx message.
type paymentBody struct {
	Tx      rlp.RawValue
	Parents []rlp.RawValue
}

// SplitPayments splits a tx message into its 1 to 64 items. The items are not
// verified: see [Rules.ParsePayment].
func SplitPayments(data []byte) ([][]byte, error) {
	if len(data) > MaxMessageSize {
		return nil, invalid("message has %d bytes: must be at most %d", len(data), MaxMessageSize)
	}
	var out [][]byte
	items := readList(data)
	for items.more() {
		if len(out) == MaxPayments {
			return nil, invalid("more than %d payments in a message", MaxPayments)
		}
		out = append(out, items.raw())
	}
	if items.err != nil {
		return nil, invalid("tx message is not canonical rlp: %v", items.err)
	}
	if len(out) == 0 {
		return nil, invalid("no payment in a message: must have between 1 and %d", MaxPayments)
	}
	return out, nil
}

// ParsePayment decodes and verifies one item of a tx message.
func (r *Rules) ParsePayment(item []byte) (Payment, error) {
	return NewVerifier(r, nil).ParsePayment(item)
}

// parentError classifies the fault of a parent QC: one of a committee or a
// policy that this peer does not know is not the sender's fault.
func parentError(i int, err error) error {
	if Classify(err).Verdict == VerdictReject {
		return refuse(InvalidParentQC, "parent %d: %v", i, err)
	}
	return fmt.Errorf("parent %d: %w", i, err)
}

// Encode returns the item's bytes `[fastpay_tx, [parent QC …]]`.
func (p Payment) Encode() []byte {
	var parents []byte
	for _, qc := range p.Parents {
		parents = append(parents, qc.Encode()...)
	}
	tx := p.Tx.Encode()
	size := len(tx) + int(rlp.ListSize(uint64(len(parents))))
	out := append(appendList(make([]byte, 0, size+4), size), tx...)
	return append(appendList(out, len(parents)), parents...)
}

// EncodePayments returns a tx message. The caller keeps to MaxPayments and
// MaxMessageSize.
func EncodePayments(payments []Payment) []byte {
	var items []byte
	for _, p := range payments {
		items = append(items, p.Encode()...)
	}
	return append(appendList(make([]byte, 0, len(items)+4), len(items)), items...)
}
