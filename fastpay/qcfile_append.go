package fastpay

import (
	"encoding/hex"
	"errors"
	"strconv"
)

// AppendQCFile appends the JSON of [QC.File] to dst, given the canonical bytes of one of the committee's QCs. It builds no
// intermediate value, because every message to a payee's program contains this text. It verifies no signature, so it is only
// for bytes that the caller has verified and stored itself.
func (c *Committee) AppendQCFile(dst, raw []byte) ([]byte, error) {
	var tx txBody
	fields := readList(raw)
	fields.bytes() // the committee's id, which the envelope repeats
	envelope, err := tx.decode(fields.raw())
	certificates, e := fields.list(), &tx.Envelope
	if err != nil || fields.end() != nil || e.CommitteeID != c.id {
		return nil, invalid("QC holds no payment for committee %s", short(c.id))
	}
	id := c.scheme.txID(c, *e, envelope)
	out := jsonText(dst).hex(`{"schema":"`+QCFileSchema+`","tx_id":"`, id[:]).hex(`","qc":"`, raw).
		decimal(`","view":{"chain_id":"`, e.ChainID).hex(`","committee_id":"`, c.id[:]).decimal(`","epoch":"`, c.Epoch()).
		hex(`","payer":"`, e.Sender[:]).hex(`","payee":"`, e.Recipient[:]).hex(`","asset":"`, e.Asset[:]).
		literal(`","amount":"`).literal(e.Amount.Dec())
	if !e.Fee.IsZero() {
		out = out.literal(`","fee":"`).literal(e.Fee.Dec())
	}
	out = out.decimal(`","seq":"`, e.Seq).literal(`","parents":[`)
	for _, parent := range e.Parents {
		out = out.element().hex(`"`, parent[:]).literal(`"`)
	}
	out = out.decimal(`],"valid_before":"`, e.ValidBefore).decimal(`","restart":"`, e.Restart).
		hex(`","note":"`, e.Note[:]).literal(`","signers":[`)
	var weight uint64
	for certificates.more() {
		vote := certificates.list()
		signer, err := c.signer(vote.uint())
		if err := errors.Join(vote.err, err); err != nil {
			return nil, invalid("QC has an unreadable certificate: %v", err)
		}
		weight += c.Weight(signer)
		out = out.element().decimal(`{"index":`, uint64(signer)).hex(`,"key":"`, c.Key(signer)).
			decimal(`","weight":`, c.Weight(signer)).literal(`}`)
	}
	return out.decimal(`],"weight":`, weight).decimal(`,"threshold":`, c.Quorum()).decimal(`,"total":`, c.Total()).literal(`}}`), nil
}

// jsonText builds JSON from literal text and values that need no escaping.
type jsonText []byte

func (t jsonText) literal(text string) jsonText { return append(t, text...) }

func (t jsonText) hex(prefix string, b []byte) jsonText {
	return hex.AppendEncode(t.literal(prefix).literal("0x"), b)
}

func (t jsonText) decimal(prefix string, n uint64) jsonText {
	return strconv.AppendUint(t.literal(prefix), n, 10)
}

// element starts the next element of an array.
func (t jsonText) element() jsonText {
	if t[len(t)-1] == '[' {
		return t
	}
	return t.literal(",")
}
