package fastpay

import (
	"bytes"
	"crypto/ecdsa"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Tx is a verified FastPayTx: an envelope for a known committee with its payer's valid signature. Immutable; safe for
// concurrent use.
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

func (b *txBody) encode() []byte { return b.appendTo(nil) }

func (b *txBody) appendTo(dst []byte) []byte {
	var buf [maxEnvelope]byte
	env := b.Envelope.appendTo(buf[:0])
	size := len(env) + int(rlp.BytesSize(b.Signature))
	dst = append(appendList(slices.Grow(dst, listSize(size)), size), env...)
	return appendString(dst, b.Signature)
}

// decode accepts only the encoding that encode writes, and returns the envelope's bytes. The signature aliases raw.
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
	c, err := r.checkEnvelope(&e, true)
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

// TxID returns the id of a payment for this committee.
func (c *Committee) TxID(e *Envelope) ID { return c.scheme.txID(c, *e, nil) }

// TxID returns the id of a payment for any of the network's committees.
func (r *Rules) TxID(e *Envelope) ID {
	if c, known := r.Committee(e.CommitteeID); known {
		return c.TxID(e)
	}
	return e.ID()
}

// NewTx combines an envelope with a signature that its payer created elsewhere, and verifies the payment. It fails
// where [Rules.ParseTx] would.
func (r *Rules) NewTx(e Envelope, signature []byte) (*Tx, error) {
	body := txBody{e, signature}
	return r.ParseTx(body.encode())
}

// CheckEnvelope applies all checks that do not need the signature: the format, a known committee and the network's
// rules. Call it before signing.
func (r *Rules) CheckEnvelope(e *Envelope) error {
	_, err := r.checkEnvelope(e, true)
	return err
}

// checkEnvelope returns the envelope's committee. It applies the network file's rules only if policy is set.
func (r *Rules) checkEnvelope(e *Envelope, policy bool) (*Committee, error) {
	c, err := r.committee(e.CommitteeID)
	if err != nil {
		return nil, err
	}
	if err := e.check(c); err != nil || !policy {
		return c, err
	}
	return c, r.checkPolicy(e)
}

// ParseTx decodes and verifies a FastPayTx: canonical form, a known committee,
// the rules of the network, and the payer's signature.
func (r *Rules) ParseTx(raw []byte) (*Tx, error) {
	return r.parseTx(raw, true, noMemory{}, nil)
}

// ParseStored decodes a payment and its certificates, which the caller verified before it stored them. It applies the
// current rules of the network, but verifies no signature. Never use it for data from another party.
func (r *Rules) ParseStored(payment []byte, certificates [][]byte) (*Tx, []*Certificate, error) {
	tx, err := r.parseTx(payment, true, noMemory{}, skipVerify)
	if err != nil {
		return nil, nil, err
	}
	var votes []*Certificate
	for _, raw := range certificates {
		c, err := r.parseCertificate(tx.CommitteeID(), tx.id, raw, skipVerify)
		if err != nil {
			return nil, nil, err
		}
		votes = append(votes, c)
	}
	return tx, votes, nil
}

// parseTx checks the envelope before it verifies the signature, which costs the most. A payment that
// held already has is not verified again.
func (r *Rules) parseTx(raw []byte, policy bool, held Memory, sigs *sigCache) (*Tx, error) {
	var body txBody
	envelope, err := body.decode(raw)
	if err != nil {
		return nil, invalid("payment is not canonical rlp: %v", err)
	}
	c, err := r.checkEnvelope(&body.Envelope, policy)
	if err != nil {
		return nil, err
	}
	return verifyTx(c, &body, c.scheme.txID(c, body.Envelope, envelope), held, sigs)
}

// verifyTx checks the payer's signature of a body whose format is valid. If held has the same payment, it returns that
// value.
func verifyTx(c *Committee, body *txBody, id ID, held Memory, sigs *sigCache) (*Tx, error) {
	if tx, ok := held.Tx(id); ok && bytes.Equal(tx.signature, body.Signature) {
		return tx, nil
	}
	if sigs == skipVerify {
		return body.tx(id), nil
	}
	sig := body.Signature
	if len(sig) > maxSignature {
		return nil, invalid("signature has %d bytes: must be at most %d", len(sig), maxSignature)
	}
	sigs.countCheck()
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

// ID returns the tx id.
func (t *Tx) ID() ID { return t.id }

// Envelope returns a copy of the signed envelope. Do not modify its Parents.
func (t *Tx) Envelope() Envelope { return t.env }

// LaneID returns the id of the payment's lane.
func (t *Tx) LaneID() common.Hash { return t.lane }

// Lane returns the payment's lane.
func (t *Tx) Lane() Lane { return t.env.Lane() }

// Seq returns the payment's slot in its lane.
func (t *Tx) Seq() uint64 { return t.env.Seq }

// CommitteeID returns the id of the payment's committee.
func (t *Tx) CommitteeID() common.Hash { return t.env.CommitteeID }

// Sender returns the payer.
func (t *Tx) Sender() common.Address { return t.env.Sender }

// Recipient returns the payee.
func (t *Tx) Recipient() common.Address { return t.env.Recipient }

// Amount returns the amount in token units.
func (t *Tx) Amount() uint256.Int { return t.env.Amount }

// Signature returns the payer's signature in the chain's encoding. Do not modify.
func (t *Tx) Signature() []byte { return t.signature }

// HasEscapes reports whether the payer's signature is a passkey's whose client data has escape sequences. Peers up to
// release 2a65eff cannot verify such a payment (section 3).
func (t *Tx) HasEscapes() bool { return tx76.HasEscapes(t.signature) }

// Encode returns the canonical bytes `[envelope, signature]`. They are computed on each call, because storing them
// would take a sixth of a payment's memory.
func (t *Tx) Encode() []byte { return t.AppendTo(nil) }

// AppendTo appends the bytes of [Tx.Encode] to dst.
func (t *Tx) AppendTo(dst []byte) []byte {
	body := txBody{t.env, t.signature}
	return body.appendTo(dst)
}

// Size returns the length of [Tx.Encode] without allocating.
func (t *Tx) Size() int {
	var buf [maxEnvelope]byte
	return listSize(len(t.env.appendTo(buf[:0])) + int(rlp.BytesSize(t.signature)))
}

// Transaction returns the chain transaction with the payer's signature, ready for a sponsor to sign. The caller owns
// it.
func (t *Tx) Transaction(c *Committee) *tx76.Transaction {
	tx := t.env.Transaction(c)
	tx.Signature = t.signature
	return tx
}

// Payment is one verified item of a tx message: a payment, and the QCs of any parents that were sent with it.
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
	return (&Verifier{rules: r, held: noMemory{}}).ParsePayment(item)
}

// parentError classifies an error in a parent's QC. An unknown committee or a differing network file is not the
// sender's fault, so those errors keep their code.
func parentError(i int, err error) error {
	if Classify(err).Verdict == VerdictReject {
		return refuse(InvalidParentQC, "parent %d: %v", i, err)
	}
	return fmt.Errorf("parent %d: %w", i, err)
}

// Encode returns the item's bytes `[fastpay_tx, [parent QC …]]`.
func (p Payment) Encode() []byte { return p.appendTo(make([]byte, 0, p.Size())) }

// Size returns the length of [Payment.Encode] without allocating.
func (p Payment) Size() int { return listSize(p.Tx.Size() + listSize(p.parentsSize())) }

func (p Payment) parentsSize() (size int) {
	for _, qc := range p.Parents {
		size += listSize(qcContentSize(qc.tx, qc.certificatesSize()))
	}
	return size
}

func (p Payment) appendTo(dst []byte) []byte {
	parents := p.parentsSize()
	dst = p.Tx.AppendTo(appendList(dst, p.Tx.Size()+listSize(parents)))
	dst = appendList(dst, parents)
	for _, qc := range p.Parents {
		dst = qc.appendTo(dst)
	}
	return dst
}

// EncodePayments returns a tx message. The caller must respect MaxPayments and MaxMessageSize.
func EncodePayments(payments []Payment) []byte {
	size := 0
	for _, p := range payments {
		size += p.Size()
	}
	out := appendList(make([]byte, 0, listSize(size)), size)
	for _, p := range payments {
		out = p.appendTo(out)
	}
	return out
}
