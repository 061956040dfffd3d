package webhook

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

var (
	// ErrNoQC means that the message has no QC because its peer saw the payment only on the chain. Check such a payment
	// with a chain node.
	ErrNoQC = errors.New("message has no QC")
	// ErrUnproved means that the QC is not valid in this network or is for a different payment. The message is forged,
	// or its sender has another network file.
	ErrUnproved = errors.New("the QC does not prove the message")
)

// Prove verifies a message's QC against the rules of the network file, as allegro qc verify does. It also checks that
// the QC matches the message's tx id, payer, payee, asset, amount and note, and that the payment goes to payee. Errors
// wrap [ErrNoQC] or [ErrUnproved].
//
// An attacker who steals the secret or the peer's machine therefore cannot invent a payment. The receiver still trusts
// the peer for the request match and the payment's later stage: a QC shows neither that the payment settled nor that it
// failed.
func Prove(rules *fastpay.Rules, payee common.Address, d *orders.Document) (*fastpay.QC, error) {
	if d.QC == nil {
		return nil, fmt.Errorf("%w: message %s at stage %s", ErrNoQC, d.MessageID, d.Stage)
	}
	file, err := json.Marshal(d.QC)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnproved, err)
	}
	qc, err := rules.ParseQCFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnproved, err)
	}
	env := qc.Tx().Envelope()
	for _, field := range []struct{ name, claimed, proved string }{
		{"tx_id", d.TxID, qc.Tx().ID().Hex()},
		{"payer", d.Payer, env.Sender.Hex()},
		{"payee", d.Payee, env.Recipient.Hex()},
		{"asset", d.Asset, env.Asset.Hex()},
		{"amount", d.Amount, env.Amount.Dec()},
		{"note", d.Note, env.Note.Hex()},
	} {
		if field.claimed != field.proved {
			return nil, fmt.Errorf("%w: %s is %q, but the QC has %s", ErrUnproved, field.name, field.claimed, field.proved)
		}
	}
	if d.NoteText != "" && fastpay.NoteHash(d.NoteText) != env.Note {
		return nil, fmt.Errorf("%w: note_text does not match the hash %s", ErrUnproved, env.Note)
	}
	if env.Recipient != payee {
		return nil, fmt.Errorf("%w: the QC is for a payment to %s, not to %s", ErrUnproved, env.Recipient, payee)
	}
	return qc, nil
}
