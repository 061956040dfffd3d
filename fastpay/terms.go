package fastpay

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// terms are the optional last item of a committee: the gas and fees of its payments, or its vault. The RLP is one of
//
//	[tip, gas_limit]                                       ordinary accounts
//	[tip, gas_limit, fee, surcharge, [sponsor20, …]]       ordinary accounts with fees
//	vault20                                                a version 1 vault
//	[vault20, fee, surcharge]                              a version 2 vault
type terms struct {
	gas      Gas
	fees     Fees
	sponsors []common.Address // by signer index; only with fees in ordinary accounts
	vault    common.Address
	version  int // of the vault; 0 in ordinary accounts
}

// listFields returns pointers to the items of the list form that has n items, or nil if there is no such form.
func (t *terms) listFields(n int) []any {
	switch n {
	case 2:
		return []any{&t.gas.Tip, &t.gas.Limit}
	case 3:
		return []any{&t.vault, &t.fees.Base, &t.fees.Surcharge}
	case 5:
		return []any{&t.gas.Tip, &t.gas.Limit, &t.fees.Base, &t.fees.Surcharge, &t.sponsors}
	}
	return nil
}

// EncodeRLP implements [rlp.Encoder].
func (t *terms) EncodeRLP(w io.Writer) error {
	switch {
	case t.version == 1:
		return rlp.Encode(w, t.vault)
	case t.version == 2:
		return rlp.Encode(w, t.listFields(3))
	case t.fees.IsZero():
		return rlp.Encode(w, t.listFields(2))
	}
	return rlp.Encode(w, t.listFields(5))
}

// DecodeRLP implements [rlp.Decoder].
func (t *terms) DecodeRLP(s *rlp.Stream) error {
	kind, _, err := s.Kind()
	if err != nil {
		return err
	}
	if kind != rlp.List {
		t.version = 1
		return s.Decode(&t.vault)
	}
	var items []rlp.RawValue
	if err := s.Decode(&items); err != nil {
		return err
	}
	fields := t.listFields(len(items))
	if fields == nil {
		return fmt.Errorf("the terms of a committee have %d items, expected 2, 3 or 5", len(items))
	}
	for i, item := range items {
		if err := rlp.DecodeBytes(item, fields[i]); err != nil {
			return err
		}
	}
	if len(items) == 3 {
		t.version = 2
	}
	if len(items) == 5 && t.fees.IsZero() {
		return errors.New("fees of zero must be omitted")
	}
	return nil
}

func (c *Committee) terms() *terms {
	if c.body.Terms == nil {
		return &defaultTerms
	}
	return c.body.Terms
}

var defaultTerms = terms{gas: defaultGas}

// withTerms returns a copy of the committee with the given terms and the resulting id.
func (c *Committee) withTerms(t terms) (*Committee, error) {
	if err := c.checkTerms(&t); err != nil {
		return nil, fmt.Errorf("committee: %w", err)
	}
	with := *c
	with.body.Terms = &t
	with.scheme.setID(&with)
	return &with, nil
}

func (c *Committee) checkTerms(t *terms) error {
	payment := c.body.LaneKind == PaymentLane
	switch {
	case t.gas.Limit < PaymentGas || t.gas.Limit > maxGas:
		return fmt.Errorf("gas limit is %d: must be between %d and %d", t.gas.Limit, PaymentGas, maxGas)
	case t.gas.Tip.BitLen() > 128:
		return errors.New("the tip has more than 16 bytes")
	case !payment && t.gas != defaultGas:
		return errors.New("only a payment lane can set a tip or a gas limit")
	case t.fees.IsZero():
		return nil
	case t.fees.Base.BitLen() > 64 || t.fees.Surcharge.BitLen() > 64:
		return errors.New("fee and surcharge must be below 2^64")
	case !payment && t.version != 2:
		return errors.New("fees require a payment lane or a version 2 vault")
	case payment && t.gas.Limit < FeePaymentGas:
		return fmt.Errorf("fees require a gas limit of at least %d, not %d", FeePaymentGas, t.gas.Limit)
	case payment && len(t.sponsors) != c.Len():
		return fmt.Errorf("fees require a sponsor for each of the %d members, not %d", c.Len(), len(t.sponsors))
	}
	for _, sponsor := range t.sponsors {
		if err := checkRecipient(sponsor); err != nil {
			return fmt.Errorf("a sponsor cannot receive fees: %v", err)
		}
	}
	return nil
}

// WithGas returns a copy of the committee whose payments use the given gas settings instead of the default, a tip of 0
// and a limit of [PaymentGas]. Different settings give a different id.
func (c *Committee) WithGas(g Gas) (*Committee, error) {
	t := *c.terms()
	t.gas = g
	return c.withTerms(t)
}

// WithFees returns a copy of the committee that requires the given fees. Different fees give a different id.
//
// In ordinary accounts the fees are paid to the members' sponsors, which are listed by signer index, and the gas limit
// must be at least [FeePaymentGas]. A vault pays them to the account that settles, and sponsors is ignored.
func (c *Committee) WithFees(fees Fees, sponsors []common.Address) (*Committee, error) {
	t := *c.terms()
	t.fees, t.sponsors = fees, nil
	if !fees.IsZero() && c.traits.feeIsTransfer {
		t.sponsors = slices.Clone(sponsors)
	}
	return c.withTerms(t)
}

// Gas returns the tip and gas limit of the chain transactions of the committee's payments.
func (c *Committee) Gas() Gas { return c.terms().gas }

// committee validates a decoded body and builds its committee.
func (b *committeeBody) committee() (*Committee, error) {
	t := b.Terms
	if b.LaneKind == VaultLane {
		if t == nil {
			return nil, fmt.Errorf("committee: the vault address is missing")
		}
		return newVaultCommittee(b.ChainID, b.Epoch, b.Start, b.End, *t, b.Members)
	}
	c, err := NewCommittee(b.ChainID, b.Epoch, b.Start, b.End, b.LaneKind, b.Members)
	if err != nil || t == nil {
		return c, err
	}
	if t.version != 0 || t.gas == defaultGas {
		return nil, fmt.Errorf("committee: the terms must not repeat the default gas settings or name a vault for this lane kind")
	}
	return c.withTerms(*t)
}
