package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// minTimeLeft returns the seconds that must remain until a payment expires when the shop hands over its goods.
// Validators need a few blocks to settle it. The network requires twice as much when the payment is signed.
func minTimeLeft(rules *fastpay.Rules) uint64 { return rules.MinSettle() / 2 }

// receive waits until an invoice's payment is certified, which is enough for a coffee, and then until it is finalized,
// which a car is worth waiting for.
func (w *wallet) receive(ctx context.Context, out io.Writer, amount, invoice string) error {
	units, err := netfile.ParseAmount(amount, w.asset.Decimals)
	if err != nil {
		return err
	}
	// The payment must go to this account, in this token, and cover the amount.
	fits := func(tx *fastpay.Tx) bool {
		has := tx.Amount()
		return tx.Recipient() == w.Address() && tx.Envelope().Asset == common.Address(w.asset.Address) && !has.Lt(&units)
	}
	fmt.Fprintf(out, "waiting for %s %s at %s\n", amount, w.asset.Symbol, w.Address())
	var id fastpay.ID
	var proved bool
	err = w.Replica().Wait(ctx, func(b *fastpay.Board) (certified bool) {
		found, ok := findIn(b, w.Address(), invoice, func(tx *fastpay.Tx) bool {
			// On a slow connection, a payment can be finalized before its votes arrive.
			_, held := b.QC(tx.ID())
			return (held || b.Stage(tx.ID()) == fastpay.StageFinalized) && fits(tx)
		})
		id = found
		_, proved = b.QC(id)
		return ok
	})
	if err != nil {
		return fmt.Errorf("waiting for invoice %q: %w", invoice, err)
	}
	if proved {
		if err := w.handOver(out, id); err != nil {
			return err
		}
	}
	stage, err := w.Wait(ctx, id, fastpay.StageFinalized)
	if err != nil {
		return fmt.Errorf("payment %s is not final yet: %w", id, err)
	}
	fmt.Fprintf(out, "%s %s\n", stage, id)
	if stage != fastpay.StageFinalized {
		return fmt.Errorf("payment %s ended as %s: the chain did not credit it", id, stage)
	}
	fmt.Fprintln(out, "hand over the car")
	return nil
}

// handOver hands over the goods for which a QC is enough.
func (w *wallet) handOver(out io.Writer, id fastpay.ID) error {
	// The peer has verified every vote. QC verifies them again from the encoded bytes, as anyone with the network file
	// can.
	qc, err := w.QC(id)
	if err != nil {
		return err
	}
	var now, least uint64
	w.Replica().Read(func(b *fastpay.Board) { now, least = b.Finalized().Time, minTimeLeft(b.Rules()) })
	if validBefore := qc.Tx().Envelope().ValidBefore; validBefore < now+least {
		return fmt.Errorf("payment %s expires at chain time %d and the chain time is %d: do not hand over goods until it is FINALIZED", id, validBefore, now)
	}
	file, err := json.Marshal(qc.File())
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "CERTIFIED %s, hand over the coffee; QC file of %d bytes\n", id, len(file))
	return err
}

// maxScanned is the number of the account's payments that are searched for an invoice. A program with more must store
// each invoice's tx id itself.
const maxScanned = 1 << 16

// findIn returns an invoice's payment, or the one with the lowest slot if there are several. Its note is the SHA-256 of
// the invoice text.
func findIn(b *fastpay.Board, account common.Address, invoice string, fits func(*fastpay.Tx) bool) (id fastpay.ID, found bool) {
	var slot uint64
	for _, candidate := range b.Account(account, maxScanned) {
		tx, ok := b.Tx(candidate)
		if !ok || tx.Envelope().Note != sha256.Sum256([]byte(invoice)) || !fits(tx) {
			continue
		}
		if !found || tx.Seq() < slot {
			id, slot, found = candidate, tx.Seq(), true
		}
	}
	return id, found
}
