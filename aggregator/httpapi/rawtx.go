package httpapi

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// rawTx is a Tempo transaction in the shape of a payment: one transferWithMemo whose memo is a tx id, and one transfer
// of the fee if there is a fee.
type rawTx struct {
	*tx76.Transaction
	sender common.Address
	to     common.Address
	amount uint256.Int
	fee    uint256.Int
	memo   common.Hash
}

// parseRawTx decodes a signed transaction. The error wraps [fastpay.InvalidFormat] if it is malformed, and
// [fastpay.NotPaymentTx] if it is not a payment.
func parseRawTx(raw []byte) (*rawTx, error) {
	raw, err := tx76.HalfSigned(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: signed_tx: %w", fastpay.InvalidFormat, err)
	}
	if raw[0] != tx76.Type {
		return nil, fmt.Errorf("%w: the transaction has type 0x%02x: expected a Tempo transaction of type 0x%02x, from /payments/prepare", fastpay.NotPaymentTx, raw[0], tx76.Type)
	}
	decoded, err := tx76.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: signed_tx: %w", fastpay.InvalidFormat, err)
	}
	tx := &rawTx{Transaction: decoded}
	if tx.sender, _, err = tx76.Recover(decoded.SignHash(), decoded.Signature); err != nil {
		return nil, fmt.Errorf("%w: signed_tx: signature: %w", fastpay.InvalidFormat, err)
	}
	call := decoded.Calls[0]
	if len(decoded.Calls) > 2 || call.To == nil {
		return nil, fmt.Errorf("%w: the transaction has %d calls: expected one transferWithMemo of a token, and at most one transfer of the fee", fastpay.NotPaymentTx, len(decoded.Calls))
	}
	if tx.to, tx.amount, tx.memo, err = tempo.DecodeTransferWithMemo(call.Input); err != nil {
		return nil, fmt.Errorf("%w: the transaction's call is not transferWithMemo: %w", fastpay.NotPaymentTx, err)
	}
	if len(decoded.Calls) == 2 {
		// paymentOf compares the whole transaction, which covers the token and the recipient of the fee.
		if _, tx.fee, err = tempo.DecodeTransfer(decoded.Calls[1].Input); err != nil {
			return nil, fmt.Errorf("%w: the transaction has 2 calls, and the second is not a transfer of the fee: %w", fastpay.NotPaymentTx, err)
		}
	}
	return tx, nil
}

// paymentOf checks a transaction against its envelope and returns the payment. If envelope is nil, it is rebuilt.
func (s *Server) paymentOf(ctx context.Context, raw *rawTx, envelope []byte, parent *fastpay.ID) (*fastpay.Tx, error) {
	var env fastpay.Envelope
	var err error
	if envelope != nil {
		env, err = fastpay.ParseEnvelope(envelope)
	} else {
		env, err = s.rebuild(ctx, raw, parent)
	}
	if err != nil {
		return nil, err
	}
	if err := checkParent(&env, parent); err != nil {
		return nil, err
	}
	committee, ok := s.cfg.Rules.Committee(env.CommitteeID)
	if !ok {
		return nil, fmt.Errorf("%w: committee %s is not in this network file: prepare the payment again", fastpay.WrongCommittee, env.CommitteeID)
	}
	if raw.memo != env.ID() {
		return nil, fmt.Errorf("%w: the memo is %s, but the envelope's tx id is %s: send the envelope that was signed", fastpay.NotPaymentTx, raw.memo, env.ID())
	}
	if env.Transaction(committee).SignHash() != raw.SignHash() {
		return nil, fmt.Errorf("%w: the transaction does not match the envelope: sign the transaction that /payments/prepare returns", fastpay.NotPaymentTx)
	}
	return s.cfg.Rules.NewTx(env, raw.Signature)
}

// rebuild returns the envelope of a known payment, or else reconstructs it. A transaction lacks the lane position and
// the parents, so they come from the aggregator's own plan.
func (s *Server) rebuild(ctx context.Context, raw *rawTx, parent *fastpay.ID) (fastpay.Envelope, error) {
	var held *fastpay.Tx
	s.cfg.Chain.Read(func(b *fastpay.Board) { held, _ = b.Tx(raw.memo) })
	if held != nil {
		return held.Envelope(), nil
	}
	tries := []planner.Parents{{IDs: []fastpay.ID{}}, {Auto: true}}
	if parent != nil {
		tries = []planner.Parents{{IDs: []fastpay.ID{*parent}}}
	}
	for _, cited := range tries {
		order := planner.Order{To: raw.to, Asset: *raw.Calls[0].To, Amount: raw.amount, Parents: cited}
		env, _, err := s.cfg.Relay.Plan(ctx, raw.sender, order)
		if errors.Is(err, fastpay.InsufficientFunds) {
			continue // a later attempt may cite enough; otherwise no memo can match
		}
		if err != nil {
			return env, err
		}
		env.Fee, env.MaxFee, env.ValidBefore = raw.fee, raw.MaxFeePerGas, raw.ValidBefore
		if env.ID() == raw.memo {
			return env, nil
		}
	}
	return fastpay.Envelope{}, fmt.Errorf("%w: the memo %s is not the tx id that this aggregator expects next in the payer's lane: send the envelope together with signed_tx", fastpay.NotPaymentTx, raw.memo)
}
