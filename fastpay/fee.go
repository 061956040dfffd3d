package fastpay

import (
	"encoding/binary"
	"errors"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Fees is the price of a payment, in units of the payment's asset. The payer signs the fee and is debited the amount
// plus the fee.
type Fees struct {
	Base      uint256.Int // required of every payment
	Surcharge uint256.Int // required in addition if the payment creates state on the chain
}

// IsZero reports whether payments are free.
func (f Fees) IsZero() bool { return f.Base.IsZero() && f.Surcharge.IsZero() }

// Max returns the highest fee that is required of any payment.
func (f Fees) Max() uint256.Int { return *new(uint256.Int).Add(&f.Base, &f.Surcharge) }

// Fees returns the fees that the committee's validators require.
func (c *Committee) Fees() Fees { return c.terms().fees }

// FeeRecipient returns the account that receives the fees of a lane in ordinary accounts: the sponsor of the lane's
// home validator. It returns the zero address if the committee has no fees, and in a vault.
func (c *Committee) FeeRecipient(l Lane) common.Address {
	sponsors := c.terms().sponsors
	if len(sponsors) == 0 {
		return common.Address{}
	}
	return sponsors[l.Home(c, 0)]
}

// carriesFees reports whether the chain can collect a fee with a payment of the committee.
func (c *Committee) carriesFees() bool { return c.VaultVersion() == 2 || !c.Fees().IsZero() }

// Debit returns the amount plus the fee: the total that leaves the payer's account.
func (e *Envelope) Debit() uint256.Int { return *new(uint256.Int).Add(&e.Amount, &e.Fee) }

// Fee returns the fee that the payer pays in addition to the amount, in token units.
func (t *Tx) Fee() uint256.Int { return t.env.Fee }

// Debit returns the amount plus the fee, in token units.
func (t *Tx) Debit() uint256.Int { return t.env.Debit() }

// feeTransfer returns the call data of TIP-20's transfer(address,uint256) that pays the fee in ordinary accounts.
func (e *Envelope) feeTransfer(c *Committee) []byte {
	to, fee := addressWord(c.FeeRecipient(e.Lane())), e.Fee.Bytes32()
	input := binary.BigEndian.AppendUint32(make([]byte, 0, 4+2*32), 0xa9059cbb)
	return append(append(input, to[:]...), fee[:]...)
}

// RequiredFee returns the fee that validators require of a payment at the snapshot's block. It ignores the envelope's
// amount and fee. It returns a [NeedError] if the snapshot lacks the payee's account.
//
// The surcharge applies to a payout, to the first payment of a lane in ordinary accounts, and to a payment whose payee
// has no balance and has never paid through the network.
func (l *Ledger) RequiredFee(env *Envelope, snap *Snapshot) (uint256.Int, error) {
	fees := l.committee.Fees()
	if fees.Surcharge.IsZero() || env.Payout || env.Seq == 0 && l.committee.traits.laneCreatesState {
		return fees.Max(), nil
	}
	lane := Lane{env.ChainID, env.Asset, env.Recipient}
	payee, known := snap.Account(lane.ID())
	switch {
	case !known:
		return uint256.Int{}, &NeedError{Lanes: []Lane{lane}}
	case payee.Balance.IsZero() && payee.Nonce == 0:
		return fees.Max(), nil
	}
	return fees.Base, nil
}

// checkFee applies rule 8. A payment that includes the surcharge requires no read of the payee's account.
func (l *Ledger) checkFee(tx *Tx, snap *Snapshot) error {
	if most := l.committee.Fees().Max(); !tx.env.Fee.Lt(&most) {
		return nil
	}
	required, err := l.RequiredFee(&tx.env, snap)
	if err != nil {
		return err
	}
	if tx.env.Fee.Lt(&required) {
		return Errorf("%w: the fee is %v, this payment requires %d at block %d",
			FeeTooLow, Units("fee", tx.env.Fee.ToBig()), Units("required", required.ToBig()), snap.block.Number)
	}
	return nil
}

// feePolicy returns why the token forbids the transfer of a payment's fee in ordinary accounts, which would revert the
// payment too. A sponsor's receive policy reverts nothing and is ignored: otherwise one validator could block every
// lane whose home it is.
func (e *evaluation) feePolicy(tx *Tx) (refusal error, known bool) {
	if tx.env.Fee.IsZero() || !e.committee.traits.feeIsTransfer {
		return nil, true
	}
	refusal, known = e.transferPolicy(Transfer{tx.env.Asset, tx.env.Sender, e.committee.FeeRecipient(tx.Lane())})
	if errors.Is(refusal, tx76.ErrReceivePolicy) {
		return nil, known
	}
	return refusal, known
}
