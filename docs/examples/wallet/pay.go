package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// pay pays an invoice once, however often it is called, and waits for the QC.
func (w *wallet) pay(ctx context.Context, out io.Writer, payee, amount, invoice string) error {
	if !common.IsHexAddress(payee) {
		return fmt.Errorf("payee %q is not an address: expected 0x and 40 hex digits", payee)
	}
	units, err := netfile.ParseAmount(amount, w.asset.Decimals)
	if err != nil {
		return err
	}
	to := common.HexToAddress(payee)
	key := to.Hex() + " " + invoice // two payees may use the same invoice number
	id, before, err := w.PayOnce(ctx, key, client.Order{
		To: to, Asset: common.Address(w.asset.Address), Amount: units,
		Parents: client.Parents{Auto: true}, Note: invoice,
	})
	switch {
	case err != nil:
		return explained(err) // nothing was signed
	case before:
		fmt.Fprintf(out, "paid already as %s\n", id)
	default:
		// The payment is in the journal now, and resumes automatically after a crash.
		fmt.Fprintf(out, "signed %s\n", id)
	}
	stage, err := w.Wait(ctx, id, fastpay.StageCertified)
	if err != nil {
		return fmt.Errorf("payment %s is not certified yet, do not pay again: %w", id, err)
	}
	fmt.Fprintf(out, "%s %s %s to %s\n", stage, amount, w.asset.Symbol, payee)
	if stage.Rank() < fastpay.StageCertified.Rank() {
		return fmt.Errorf("payment %s ended as %s", id, stage)
	}
	return nil
}

// explained adds a remedy to a refusal.
func explained(err error) error {
	switch {
	case errors.Is(err, fastpay.InsufficientFunds):
		return fmt.Errorf("%w: wait for incoming payments to be certified or for the next block", err)
	case fastpay.Classify(err).Retryable:
		return fmt.Errorf("%w: try again after the next block", err)
	default:
		return err
	}
}
