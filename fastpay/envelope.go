package fastpay

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Envelope holds the fields of a payment that the payer signs (section 1). The field order is the RLP order. Times are
// chain seconds, and amounts are token units.
type Envelope struct {
	ChainID     uint64
	CommitteeID common.Hash
	Asset       common.Address
	Sender      common.Address
	Seq         uint64      // slot in the lane, and 2D nonce of the chain transaction
	Prev        common.Hash // position(Seq-1), the lane's genesis, or a restart
	Recipient   common.Address
	Amount      uint256.Int // below 2^128
	MaxFee      uint256.Int // attodollars per gas, below 2^128
	Parents     []ID        // incoming payments that fund this one, strictly ascending
	ValidBefore uint64      // the chain refuses the payment from this time on
	Restart     uint64      // generation: 0, or the time of the restart that opened it
	Note        common.Hash // [NoteHash] of the payer's note
	Payout      bool        `rlp:"optional"` // pay out of the vault, to the payee's ordinary account
	Fee         uint256.Int `rlp:"optional"` // debited in addition to Amount; see [Fees]
}

// NoteHash returns the hash of a note that a payment carries: its SHA-256, or zero for an empty note.
func NoteHash(note string) common.Hash {
	if note == "" {
		return common.Hash{}
	}
	return sha256.Sum256([]byte(note))
}

// ID returns H("allegro/v1/tx", rlp(envelope)), which is the tx id in ordinary accounts. See also [Committee.TxID].
func (e *Envelope) ID() ID {
	var buf [maxEnvelope]byte
	return H(tagTx, e.appendTo(buf[:0]))
}

// Encode returns the envelope's RLP, which a wallet hashes to the tx id.
func (e *Envelope) Encode() []byte { return e.appendTo(make([]byte, 0, maxEnvelope)) }

// ParseEnvelope decodes an envelope. It does not validate it: see [Rules.CheckEnvelope] and [Rules.NewTx].
func ParseEnvelope(raw []byte) (Envelope, error) {
	var e Envelope
	if err := e.decode(raw); err != nil {
		return Envelope{}, invalid("envelope is not canonical rlp: %v", err)
	}
	return e, nil
}

// maxEnvelope is the size of the largest valid envelope: eight parents of 33 bytes, the other fields, and two list
// headers.
const maxEnvelope = 577

func (e *Envelope) appendTo(dst []byte) []byte {
	var buf [maxEnvelope]byte
	b := rlp.AppendUint64(buf[:0], e.ChainID)
	b = appendString(b, e.CommitteeID[:])
	b = appendString(b, e.Asset[:])
	b = appendString(b, e.Sender[:])
	b = rlp.AppendUint64(b, e.Seq)
	b = appendString(b, e.Prev[:])
	b = appendString(b, e.Recipient[:])
	b = appendUint256(b, &e.Amount)
	b = appendUint256(b, &e.MaxFee)
	b = appendHashes(b, e.Parents)
	b = rlp.AppendUint64(b, e.ValidBefore)
	b = rlp.AppendUint64(b, e.Restart)
	b = appendString(b, e.Note[:])
	if e.Payout {
		b = append(b, 1)
	} else if !e.Fee.IsZero() {
		b = rlp.AppendUint64(b, 0)
	}
	if !e.Fee.IsZero() {
		b = appendUint256(b, &e.Fee)
	}
	return append(appendList(dst, len(b)), b...)
}

// decode accepts only the encoding that appendTo writes.
func (e *Envelope) decode(raw []byte) error {
	r := readList(raw)
	e.ChainID = r.uint()
	r.fixed(e.CommitteeID[:])
	r.fixed(e.Asset[:])
	r.fixed(e.Sender[:])
	e.Seq = r.uint()
	r.fixed(e.Prev[:])
	r.fixed(e.Recipient[:])
	r.uint256(&e.Amount)
	r.uint256(&e.MaxFee)
	if parents := r.hashes(); len(parents) > 0 {
		e.Parents = parents
	}
	e.ValidBefore = r.uint()
	e.Restart = r.uint()
	r.fixed(e.Note[:])
	if !r.more() {
		return r.end()
	}
	payout, hasFee := r.uint(), r.more()
	if hasFee {
		r.uint256(&e.Fee)
	}
	e.Payout = payout == 1
	switch {
	case r.err != nil:
		return r.err
	case payout > 1 || payout == 0 && !hasFee:
		return errors.New("payout must be 1 or omitted, or 0 if a fee follows")
	case hasFee && e.Fee.IsZero():
		return errors.New("a fee of 0 must be omitted")
	}
	return r.end()
}

// Lane returns the payment's lane.
func (e *Envelope) Lane() Lane { return Lane{e.ChainID, e.Asset, e.Sender} }

// Transaction returns the unsigned Tempo transaction that settles the payment. Every peer rebuilds it from the
// envelope. The payer signs its sign hash, and its memo is the tx id, so one signature covers both the transaction and
// the envelope.
func (e *Envelope) Transaction(c *Committee) *tx76.Transaction {
	asset, gas := e.Asset, c.Gas()
	calls := []tx76.Call{{To: &asset, Input: appendTransferWithMemo(make([]byte, 0, 4+3*32), e.Recipient, &e.Amount, e.ID())}}
	if !e.Fee.IsZero() {
		calls = append(calls, tx76.Call{To: &asset, Input: e.feeTransfer(c)})
	}
	return &tx76.Transaction{
		ChainID:              e.ChainID,
		MaxPriorityFeePerGas: gas.Tip,
		MaxFeePerGas:         e.MaxFee,
		Gas:                  gas.Limit,
		Calls:                calls,
		NonceKey:             e.Lane().NonceKey(c),
		Nonce:                e.Seq,
		ValidBefore:          e.ValidBefore,
		Sponsored:            true,
	}
}

// transactionHash returns the sign hash of [Envelope.Transaction], given the tx id. Every peer hashes every payment, so
// the encoding is written by hand for speed.
func (e *Envelope) transactionHash(id ID, c *Committee) common.Hash {
	var buf [512]byte
	gas, nonceKey := c.Gas(), e.Lane().NonceKey(c)
	b := rlp.AppendUint64(buf[:0], e.ChainID)
	b = appendUint256(b, &gas.Tip)
	b = appendUint256(b, &e.MaxFee)
	b = rlp.AppendUint64(b, gas.Limit)
	const call = 1 + 20 + 1 + 2 + 100 // the token, a zero value, and the call data
	const feeCall = 1 + 20 + 1 + 2 + 68
	calls := byte(call + 2)
	if !e.Fee.IsZero() {
		calls += feeCall + 2
	}
	b = append(b, 0xf8, calls, 0xf8, call)
	b = appendString(b, e.Asset[:])
	b = append(b, 0x80, 0xb8, 100)
	b = appendTransferWithMemo(b, e.Recipient, &e.Amount, id)
	if !e.Fee.IsZero() {
		b = appendString(append(b, 0xf8, feeCall), e.Asset[:])
		b = appendString(append(b, 0x80), e.feeTransfer(c))
	}
	b = append(b, 0xc0) // no access list
	b = appendUint256(b, &nonceKey)
	b = rlp.AppendUint64(b, e.Seq)
	b = rlp.AppendUint64(b, e.ValidBefore)
	b = append(b, 0x80, 0x80, 0x00, 0xc0) // no valid_after; sponsored, in the sponsor's choice of token; no authorizations
	var header [4]byte
	return keccak256(appendList(append(header[:0], tx76.Type), len(b)), b)
}

// appendTransferWithMemo appends the call data of TIP-20's transferWithMemo(address,uint256,bytes32).
func appendTransferWithMemo(dst []byte, to common.Address, amount *uint256.Int, memo common.Hash) []byte {
	value := amount.Bytes32()
	dst = append(binary.BigEndian.AppendUint32(dst, 0x95777d59), make([]byte, 12)...)
	dst = append(append(dst, to[:]...), value[:]...)
	return append(dst, memo[:]...)
}

// Patterns of recipients that Tempo never credits (TIP-20, TIP-1022): a transfer to a token reverts, and a virtual
// address credits another account.
var (
	tip20Prefix  = []byte{0x20, 0xc0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}
	virtualInfix = bytes.Repeat([]byte{0xfd}, 10)
)

// check applies the format rules, which do not depend on the network file.
func (e *Envelope) check(c *Committee) error {
	debit := e.Debit()
	switch {
	case e.ChainID != c.ChainID():
		return refuse(WrongChain, "payment is for chain %d, but this network settles on chain %d", e.ChainID, c.ChainID())
	case e.Seq == math.MaxUint64:
		return invalid("seq %d is above the highest nonce", e.Seq)
	case e.Amount.IsZero():
		return invalid("amount is 0")
	case e.Amount.BitLen() > 128:
		return invalid("amount has more than 16 bytes")
	case e.Fee.BitLen() > 128 || debit.BitLen() > 128:
		return invalid("amount plus fee has more than 16 bytes")
	case !e.Fee.IsZero() && !c.carriesFees():
		return invalid("fee is %s: payments of this committee cannot carry a fee", e.Fee.Dec())
	case e.MaxFee.BitLen() > 128:
		return invalid("max_fee has more than 16 bytes")
	}
	switch err := c.scheme.checkEnvelope(c, *e); {
	case err != nil:
		return err
	case e.ValidBefore == 0:
		return invalid("valid_before is 0: a payment needs an expiry")
	case e.Recipient == e.Sender && !e.Payout: // a payout to oneself is a withdrawal from the vault
		return invalid("recipient %s is the sender", e.Recipient)
	case len(e.Parents) > MaxParents:
		return invalid("%d parents: at most %d can be cited", len(e.Parents), MaxParents)
	}
	for i := 1; i < len(e.Parents); i++ {
		if e.Parents[i-1].Cmp(e.Parents[i]) >= 0 {
			return invalid("parents are not strictly ascending at index %d", i)
		}
	}
	return checkRecipient(e.Recipient)
}

// checkRecipient returns an error if the chain never credits an address.
func checkRecipient(to common.Address) error {
	switch {
	case to == (common.Address{}):
		return invalid("recipient is the zero address")
	case bytes.HasPrefix(to[:], tip20Prefix):
		return invalid("recipient %s is a token", to)
	case bytes.Equal(to[4:14], virtualInfix):
		return invalid("recipient %s is a virtual address, which credits another account", to)
	}
	return nil
}
