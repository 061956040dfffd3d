package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
)

// Wallet makes payments and reports their progress, like [client.Client]. It must be safe for concurrent use.
type Wallet interface {
	Pay(ctx context.Context, o client.Order) (fastpay.ID, error)
	Wait(ctx context.Context, id fastpay.ID, want fastpay.Stage) (fastpay.Stage, error)
	// QC returns a payment's verified QC, or an error that wraps [client.ErrNoQC] if the wallet has none.
	QC(id fastpay.ID) (*fastpay.QC, error)
}

var _ Wallet = (*client.Client)(nil)

// MeasureRunning measures an existing network by paying the same order repeatedly from one wallet. This spends real
// money, so load.Most must limit the number of payments. There is no ramp-up, because it could use all of them.
func MeasureRunning(ctx context.Context, w Wallet, order client.Order, load Load, cfg Config) (*Document, error) {
	if load.Most < 1 {
		return nil, errors.New("bench: a running network requires a limit on the number of payments")
	}
	load.Cold = true
	n := &Network{cfg: cfg, payers: []*payer{{wallet: w, order: order, payee: &payer{address: order.To}}}}
	result, err := n.Run(ctx, load)
	if err != nil {
		return nil, err
	}
	doc := newDocument(cfg.Version)
	doc.Network = cfg.document(load)
	d := RunDocument{
		Kind: kindRunning, PerSecond: result.PerSecond(), Paid: result.Paid, Lost: result.Lost, Refused: result.Refused, QC: result.QC.document(), Curve: result.curve(),
	}
	if result.Refusal != nil {
		d.Refusal = result.Refusal.Error()
	}
	doc.Runs = []RunDocument{d}
	doc.Runs[0].Certificates, err = checkLane(w, result.certified)
	return doc, err
}

// checkLane verifies the QCs of one account's payments, and checks that each payment names its predecessor. It
// returns the number of QCs. A payment has none if the wallet saw it in a block before it received the votes.
func checkLane(w Wallet, ids []fastpay.ID) (int, error) {
	var lane []*fastpay.Tx
	for _, id := range ids {
		qc, err := w.QC(id)
		if errors.Is(err, client.ErrNoQC) {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("check: the QC of payment %s: %w", id, err)
		}
		lane = append(lane, qc.Tx())
	}
	slices.SortFunc(lane, func(a, b *fastpay.Tx) int { return int(int64(a.Seq() - b.Seq())) })
	for i, tx := range lane[min(1, len(lane)):] {
		switch below := lane[i]; {
		case tx.Seq() == below.Seq():
			return 0, fmt.Errorf("check: payments %s and %s are certified for one slot", below.ID(), tx.ID())
		case tx.Seq() == below.Seq()+1 && tx.Envelope().Prev != below.ID():
			return 0, fmt.Errorf("check: payment %s names %s as its predecessor, but the previous payment is %s", tx.ID(), tx.Envelope().Prev, below.ID())
		}
	}
	return len(lane), nil
}
