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
	// unpaidLife is how long a transaction can wait for its sponsor, in seconds: people hand it over.
	unpaidTxLifetime = 24 * 60 * 60
	// firstNonceGas is what the first use of a nonce key costs.
	firstNonceGas = 250_000
)

// unpaidKey is the nonce key of transactions that wait for a sponsor. Without a nonce they would live for 30 seconds.
var unpaidKey = *new(uint256.Int).SetBytes([]byte("allegro/v1/sponsor"))

// Unpaid is a transaction that its sender has signed, and whose fee anybody may pay. It does nothing but its calls.
type Unpaid struct {
	tx76.Transaction
	Sender common.Address
}

// Fee is the most that the sponsor pays, in units of the fee token.
func (u *Unpaid) Fee() *uint256.Int { return Fee(u.Gas, &u.MaxFeePerGas) }

// Covers tells whether the gas limit is enough for calls that need so much gas in [Chain.Transact].
func (u *Unpaid) Covers(gas uint64) bool { return u.Gas >= gas+u.nonceGas() }

func (u *Unpaid) nonceGas() uint64 {
	if u.Nonce == 0 {
		return firstNonceGas
	}
	return 0
}

// SignForSponsor signs calls in an account's name, and sends nothing. Of the transactions that an account signs so before
// one of them is executed, only that one ever is.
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

// ParseUnpaid decodes and verifies what [Chain.SignForSponsor] has made for a chain. The sponsor has yet to look at its
// calls and its fee.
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

// CheckUnpaid returns [ErrCheckNonce] if a transaction's nonce is not its sender's next one, and [ErrNotIncluded] if it has expired.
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

// Sponsor sends a transaction at an account's cost, and returns when a block has it. Errors are those of [Chain.Transact].
func (c *Chain) Sponsor(ctx context.Context, by Payer, u *Unpaid) (common.Hash, error) {
	tx := u.Transaction
	tx.FeeToken = &by.FeeToken
	if err := tx.SignSponsor(u.Sender, by.Key); err != nil {
		return common.Hash{}, err
	}
	return c.sendAndWait(ctx, &tx)
}
