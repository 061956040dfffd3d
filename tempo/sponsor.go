package tempo

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// unpaidTxLifetime is how long a transaction can wait for its sponsor, in seconds. It is long because people pass
	// the transaction on by hand.
	unpaidTxLifetime = 24 * 60 * 60
	// firstNonceGas is the gas for the first use of a nonce key.
	firstNonceGas = 250_000
)

// unpaidKey is the nonce key of transactions that wait for a sponsor. With an expiring nonce they would be valid for
// only 30 seconds.
var unpaidKey = *new(uint256.Int).SetBytes([]byte("allegro/v1/sponsor"))

// Unpaid is a transaction that its sender has signed and that any account may sponsor. It has no effect other than its
// calls.
type Unpaid struct {
	tx76.Transaction
	Sender common.Address
}

// Fee returns the maximum fee that the sponsor pays, in units of the fee token.
func (u *Unpaid) Fee() *uint256.Int { return Fee(u.Gas, &u.MaxFeePerGas) }

// Covers reports whether the gas limit is enough for calls that need the given gas in [Chain.Transact].
func (u *Unpaid) Covers(gas uint64) bool { return u.Gas >= gas+u.nonceGas() }

func (u *Unpaid) nonceGas() uint64 {
	if u.Nonce == 0 {
		return firstNonceGas
	}
	return 0
}

// SignForSponsor signs calls as a transaction that still needs a sponsor. It does not submit the transaction. All such
// transactions of an account have the same nonce until one is executed, so at most one of them takes effect.
func (c *Chain) SignForSponsor(ctx context.Context, by Payer, gas uint64, calls ...tx76.Call) (*Unpaid, error) {
	id, err := c.ChainID(ctx)
	if err != nil {
		return nil, err
	}
	head, err := c.Header(ctx, Latest)
	if err != nil {
		return nil, err
	}
	u := &Unpaid{
		Transaction: tx76.Transaction{ChainID: id, Calls: calls, NonceKey: unpaidKey, ValidBefore: head.Time + unpaidTxLifetime, Sponsored: true},
		Sender:      crypto.PubkeyToAddress(by.Key.PublicKey),
	}
	if u.Nonce, err = c.NonceAt(ctx, head.Number, head.Hash, u.Sender, unpaidKey); err != nil {
		return nil, err
	}
	u.Gas = gas + u.nonceGas()
	u.MaxPriorityFeePerGas, u.MaxFeePerGas = by.prices()
	u.Signature, err = tx76.SignSecp256k1(u.SignHash(), by.Key)
	return u, err
}

// ParseUnpaid decodes and verifies a transaction that [Chain.SignForSponsor] created for the given chain. The sponsor
// must still check its calls and its fee.
func ParseUnpaid(raw []byte, chainID uint64) (*Unpaid, error) {
	tx, err := tx76.Decode(raw)
	if err != nil {
		return nil, err
	}
	if tx.ChainID != chainID {
		return nil, fmt.Errorf("the transaction is for chain %d, not for chain %d", tx.ChainID, chainID)
	}
	u := &Unpaid{Transaction: tx76.Transaction{
		ChainID: chainID, MaxPriorityFeePerGas: tx.MaxPriorityFeePerGas, MaxFeePerGas: tx.MaxFeePerGas, Gas: tx.Gas, Calls: tx.Calls,
		NonceKey: unpaidKey, Nonce: tx.Nonce, ValidBefore: tx.ValidBefore, Sponsored: true, Signature: tx.Signature,
	}}
	if !bytes.Equal(u.Encode(), raw) || u.ValidBefore == 0 {
		return nil, errors.New("the transaction was not signed for a sponsor, or has unexpected fields")
	}
	if u.Sender, _, err = tx.Sender(); err != nil {
		return nil, err
	}
	return u, nil
}

// CheckUnpaid returns [ErrCheckNonce] if the transaction's nonce is not the sender's next one, and [ErrNotIncluded] if
// the transaction has expired.
func (c *Chain) CheckUnpaid(ctx context.Context, u *Unpaid) error {
	head, err := c.Header(ctx, Latest)
	if err != nil {
		return err
	}
	switch next, err := c.NonceAt(ctx, head.Number, head.Hash, u.Sender, u.NonceKey); {
	case err != nil:
		return err
	case next != u.Nonce:
		return ErrCheckNonce
	case head.Time >= u.ValidBefore:
		return ErrNotIncluded
	}
	return nil
}

// Sponsor signs a transaction as its fee payer, submits it, and waits until a block includes it. It returns the same
// errors as [Chain.Transact].
func (c *Chain) Sponsor(ctx context.Context, by Payer, u *Unpaid) (common.Hash, error) {
	tx := u.Transaction
	tx.FeeToken = &by.FeeToken
	if err := tx.SignSponsor(u.Sender, by.Key); err != nil {
		return common.Hash{}, err
	}
	return c.sendAndWait(ctx, &tx)
}
