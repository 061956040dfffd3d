package tx76

import (
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
)

// sponsorMagic is the first byte of the data that a sponsor signs. It prevents a sponsor's signature from being used as
// a sender's.
const sponsorMagic = 0x78

// form selects one of the encodings that differ only in the fee token, the fee
// payer slot and the presence of the sender's signature.
type form uint8

const (
	wireForm    form = iota // sent over the network
	senderForm              // signed by the sender
	sponsorForm             // signed by the sponsor
)

// Encode returns the signed wire form. A sponsored transaction without a
// sponsor signature is encoded as the half-signed form that is handed to a
// sponsor: an empty fee token and a placeholder in the fee payer slot. That
// form decodes, but no chain includes it.
func (t *Transaction) Encode() []byte {
	return t.appendForm(nil, wireForm, common.Address{})
}

// Hash returns the transaction hash: keccak256 of the wire form. It is final
// only once a sponsored transaction has its sponsor's signature.
func (t *Transaction) Hash() common.Hash {
	return t.hash(wireForm, common.Address{})
}

// SignHash returns the hash that the sender signs. It covers every field except the signatures. For a sponsored
// transaction it covers neither the fee token nor the sponsor's identity.
func (t *Transaction) SignHash() common.Hash {
	return t.hash(senderForm, common.Address{})
}

// EncodeForSigning returns the preimage of SignHash, which an external wallet needs in order to display and sign the
// transaction.
func (t *Transaction) EncodeForSigning() []byte {
	return t.appendForm(nil, senderForm, common.Address{})
}

// SponsorHash returns the hash that a sponsor signs for the given sender. Unlike SignHash, it covers the fee token.
func (t *Transaction) SponsorHash(sender common.Address) common.Hash {
	return t.hash(sponsorForm, sender)
}

// scratch holds buffers for encodings that live only until they are hashed.
var scratch = sync.Pool{New: func() any { return new([]byte) }}

// hash returns keccak256 of one form.
func (t *Transaction) hash(f form, sender common.Address) common.Hash {
	buf := scratch.Get().(*[]byte)
	*buf = t.appendForm((*buf)[:0], f, sender)
	h := crypto.Keccak256Hash(*buf)
	scratch.Put(buf)
	return h
}

// appendForm appends one form to dst. The sender matters to sponsorForm only.
func (t *Transaction) appendForm(dst []byte, f form, sender common.Address) []byte {
	w := rlp.NewEncoderBuffer(nil)
	list := w.List()
	w.WriteUint64(t.ChainID)
	w.WriteUint256(&t.MaxPriorityFeePerGas)
	w.WriteUint256(&t.MaxFeePerGas)
	w.WriteUint64(t.Gas)
	t.writeCalls(w)
	t.writeAccessList(w)
	w.WriteUint256(&t.NonceKey)
	w.WriteUint64(t.Nonce)
	w.WriteUint64(t.ValidBefore)
	w.WriteUint64(t.ValidAfter)
	t.writeFeeToken(w, f)
	t.writeFeePayer(w, f, sender)
	t.writeAuthorizations(w)
	w.Write(t.KeyAuthorization) // raw; nothing at all when absent
	if f == wireForm {
		w.WriteBytes(t.Signature)
	}
	w.ListEnd(list)

	magic := byte(Type)
	if f == sponsorForm {
		magic = sponsorMagic
	}
	dst = w.AppendToBytes(append(dst, magic))
	w.Flush() // returns the buffer to its pool; it has no writer, so it cannot fail
	return dst
}

func (t *Transaction) writeCalls(w rlp.EncoderBuffer) {
	list := w.List()
	for i := range t.Calls {
		c := &t.Calls[i]
		item := w.List()
		writeOptionalAddress(w, c.To)
		w.WriteUint256(&c.Value)
		w.WriteBytes(c.Input)
		w.ListEnd(item)
	}
	w.ListEnd(list)
}

func (t *Transaction) writeAccessList(w rlp.EncoderBuffer) {
	list := w.List()
	for i := range t.AccessList {
		item := w.List()
		w.WriteBytes(t.AccessList[i].Address[:])
		keys := w.List()
		for j := range t.AccessList[i].StorageKeys {
			w.WriteBytes(t.AccessList[i].StorageKeys[j][:])
		}
		w.ListEnd(keys)
		w.ListEnd(item)
	}
	w.ListEnd(list)
}

// writeFeeToken writes field 11. The sponsor chooses the token of a sponsored transaction, so the field is empty in the
// sender's form and in the half-signed wire form.
func (t *Transaction) writeFeeToken(w rlp.EncoderBuffer, f form) {
	if t.Sponsored && f == senderForm || t.halfSigned() && f == wireForm {
		writeOptionalAddress(w, nil)
		return
	}
	writeOptionalAddress(w, t.FeeToken)
}

// writeFeePayer writes field 12. It is the sender's address in the sponsor's form, and empty without a sponsor. It is a
// zero byte in the sender's form and while the sponsor's signature is missing. Otherwise it is [y_parity, r, s].
func (t *Transaction) writeFeePayer(w rlp.EncoderBuffer, f form, sender common.Address) {
	switch {
	case f == sponsorForm:
		w.WriteBytes(sender[:])
	case !t.Sponsored:
		w.WriteBytes(nil)
	case f == senderForm || t.halfSigned():
		w.Write(sponsorPlaceholder)
	default:
		sig := t.SponsorSignature
		item := w.List()
		w.WriteBool(sig[64] == 1 || sig[64] == 28)
		w.WriteBytes(trimZeros(sig[:32]))
		w.WriteBytes(trimZeros(sig[32:64]))
		w.ListEnd(item)
	}
}

// sponsorPlaceholder fills the fee payer slot while the sponsor's signature is missing. As RLP it is the one-byte
// string 0x00.
var sponsorPlaceholder = []byte{0x00}

func (t *Transaction) writeAuthorizations(w rlp.EncoderBuffer) {
	list := w.List()
	for i := range t.Authorizations {
		a := &t.Authorizations[i]
		item := w.List()
		w.WriteUint256(&a.ChainID)
		w.WriteBytes(a.Address[:])
		w.WriteUint64(a.Nonce)
		w.WriteBytes(a.Signature)
		w.ListEnd(item)
	}
	w.ListEnd(list)
}

// writeOptionalAddress writes 20 bytes, or the empty string for nil.
func writeOptionalAddress(w rlp.EncoderBuffer, a *common.Address) {
	if a == nil {
		w.WriteBytes(nil)
		return
	}
	w.WriteBytes(a[:])
}

// trimZeros returns b without its leading zero bytes: RLP integers are minimal.
func trimZeros(b []byte) []byte {
	for len(b) > 0 && b[0] == 0 {
		b = b[1:]
	}
	return b
}
