package p2p

import (
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
)

// SubmitResult is a validator's response to one submitted payment. Exactly one of Certificate and Reject is set.
type SubmitResult struct {
	// ID is the payment's id, or zero if the item could not be decoded.
	ID          fastpay.ID
	Certificate *fastpay.Certificate
	Reject      *fastpay.Reject
}

func (r *SubmitResult) check() error {
	if (r.Certificate == nil) == (r.Reject == nil) {
		return fmt.Errorf("submit result of %s must have exactly one of Certificate and Reject", r.ID)
	}
	return nil
}

// submitBody is the RLP form of a result:
// [tx_id32, [certificate], []] or [tx_id32, [], [[code, text, retryable]]].
type submitBody struct {
	ID           fastpay.ID
	Certificates []rlp.RawValue
	Rejects      []rejectBody
	Further      extensionFields `rlp:"tail"`
}

// encodeSubmitResults encodes a submit response: one result per submitted item, in order.
func encodeSubmitResults(results []SubmitResult) []byte {
	bodies := make([]submitBody, len(results))
	for i, r := range results {
		bodies[i] = submitBody{ID: r.ID}
		if r.Certificate != nil {
			bodies[i].Certificates = []rlp.RawValue{r.Certificate.Encode()}
		} else {
			bodies[i].Rejects = []rejectBody{newRejectBody(r.Reject)}
		}
	}
	return wire.Encode(bodies)
}

// decodeSubmitResults decodes the response to items and verifies every certificate. One invalid certificate invalidates
// the whole response. The error wraps wire.ErrMalformed.
func decodeSubmitResults(v *verifier, data []byte, items []fastpay.Payment) ([]SubmitResult, error) {
	list, err := wire.SplitList("submit response", data, fastpay.MaxPayments)
	if err != nil {
		return nil, err
	}
	if len(list) != len(items) {
		return nil, fmt.Errorf("%w: %d results for %d payments", wire.ErrMalformed, len(list), len(items))
	}
	results := make([]SubmitResult, len(list))
	for i, raw := range list {
		if results[i], err = decodeSubmitResult(v, raw, items[i].Tx); err != nil {
			return nil, fmt.Errorf("result of payment %s: %w", items[i].Tx.ID(), err)
		}
	}
	return results, nil
}

func decodeSubmitResult(v *verifier, raw []byte, tx *fastpay.Tx) (SubmitResult, error) {
	var body submitBody
	if err := wire.Decode("submit result", raw, &body); err != nil {
		return SubmitResult{}, err
	}
	r := SubmitResult{ID: tx.ID()}
	switch {
	case len(body.Certificates)+len(body.Rejects) != 1:
		return SubmitResult{}, fmt.Errorf("%w: %d certificates and %d rejections, expected one in total", wire.ErrMalformed, len(body.Certificates), len(body.Rejects))
	case body.ID != tx.ID() && (len(body.Certificates) != 0 || body.ID != fastpay.ID{}):
		return SubmitResult{}, fmt.Errorf("%w: the result is for payment %s", wire.ErrMalformed, body.ID)
	case len(body.Certificates) == 1:
		c, err := v.ParseCertificate(tx.CommitteeID(), tx.ID(), body.Certificates[0])
		if err != nil {
			return SubmitResult{}, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
		}
		r.Certificate = c
	default:
		reject, err := body.Rejects[0].reject()
		if err != nil {
			return SubmitResult{}, err
		}
		r.Reject = reject
	}
	return r, nil
}
