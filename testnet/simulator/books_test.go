package simulator

import (
	"context"
	"encoding/csv"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
)

const (
	checkBooks    = "the books equal the chain"
	checkPaidOnce = "a key pays once"
)

// wallet is what a wallet's user has done and what the user's program has received. It is guarded by world.mu.
type wallet struct {
	*walletPlan
	address  common.Address
	keys     []string // idempotency keys, which are also the payments' notes
	invoices []string
	inbox    inbox
	shared   bool // a second wallet has used its key
	// refundedTransfers count toward no invoice if their payments arrive later (section 10).
	refundedTransfers map[income]bool
}

func newWallet(p *walletPlan) *wallet {
	return &wallet{walletPlan: p, inbox: newInbox(), refundedTransfers: make(map[income]bool)}
}

// income identifies money that a wallet has received. An order for a transfer does not have the payment's id.
type income struct {
	payer  common.Address
	amount uint64
}

// checkBooks compares each wallet's orders, invoices and export with the chain.
func (w *world) checkBooks() {
	for _, h := range w.honest(p2p.RoleClient) {
		if w.mayLackHistory(h) {
			continue
		}
		w.eventually(checkBooks, 11*time.Minute, func() (problem string) {
			w.use(h, func(ctx context.Context, p *testnet.Peer) {
				if err := w.compareBooks(ctx, h, p.Client); err != nil {
					problem = fmt.Sprintf("%s: %v", h.name, err)
				}
			})
			return problem
		})
		w.locked(func() { w.checkKeys(h) })
	}
}

func (w *world) compareBooks(ctx context.Context, h *host, c *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := c.CatchUp(ctx); err != nil {
		return err
	}
	var (
		unbooked = make(map[income]int)
		byNote   = make(map[common.Hash]uint64)
		unsure   = make(map[common.Hash]bool) // by note
		total    uint64
		invoices []string
	)
	w.locked(func() {
		for _, m := range w.chain.moves {
			if m.to == h.wallet.address && m.from != m.to {
				unbooked[income{m.from, m.amount}]++
				total += m.amount
				if p := w.payments.byID[m.id]; p != nil && w.chain.executed[m.id] == m {
					byNote[p.Note] += m.amount
					// A wallet sees only the transfer, without the note, if its peers evict a payment before it has received it.
					missed := w.evicts() && (!h.awake(p.seen, timeOf(p.ValidBefore)) || h.stranded.touch(p.seen, p.seen))
					unsure[p.Note] = unsure[p.Note] || missed || h.wallet.refundedTransfers[income{m.from, m.amount}]
				}
			}
		}
		if h.rolledBack.IsZero() {
			invoices = h.wallet.invoices
		}
	})
	list, err := c.Orders().List("", math.MaxInt32)
	if err != nil {
		return err
	}
	for _, o := range list {
		switch o.State {
		case orders.Final:
			unbooked[income{o.Payer, o.Amount.Uint64()}]--
		case orders.Accepted:
			return fmt.Errorf("order %s is neither final nor reversed", short(o.ID))
		}
	}
	if maps.DeleteFunc(unbooked, func(_ income, n int) bool { return n == 0 }); len(unbooked) > 0 {
		for in, n := range unbooked {
			return fmt.Errorf("the chain has %+d more payments of %s from %s than the books", n, money(in.amount), w.nameOf(in.payer))
		}
	}
	for _, number := range invoices {
		inv, err := c.Invoice(number, time.Time{})
		if err != nil {
			return fmt.Errorf("invoice %s: %w", number, err)
		}
		note := fastpay.NoteHash(number)
		if want := byNote[note]; inv.Paid.Uint64() != want && !unsure[note] {
			return fmt.Errorf("invoice %s has received %s, but the chain has %s", number, money(inv.Paid.Uint64()), money(want))
		}
	}
	if exported, err := w.exportedIncome(c); err != nil || exported != total {
		return fmt.Errorf("the export has received %s, but the chain has %s: %w", money(exported), money(total), err)
	}
	return nil
}

// exportedIncome returns the sum of an export's column "received".
func (w *world) exportedIncome(c *client.Client) (sum uint64, err error) {
	var sheet strings.Builder
	if err := c.Export(&sheet, client.Export{Assets: w.network.File().Assets}); err != nil {
		return 0, err
	}
	rows, err := csv.NewReader(strings.NewReader(sheet.String())).ReadAll()
	if err != nil {
		return 0, err
	}
	column := slices.Index(rows[0], "received")
	for _, row := range rows[1:] {
		tokens, err := strconv.ParseFloat(row[column], 64)
		if err != nil {
			return 0, err
		}
		sum += uint64(math.Round(tokens * dollar))
	}
	return sum, nil
}

// checkKeys checks that no idempotency key has paid twice. mu must be held.
func (w *world) checkKeys(h *host) {
	for _, key := range h.wallet.keys {
		paid := slices.DeleteFunc(slices.Clone(w.payments.bySender[h.wallet.address]), func(p *payment) bool {
			return p.Note != fastpay.NoteHash(key) || w.chain.executed[p.id] == nil
		})
		if len(paid) > 1 && h.rolledBack.IsZero() {
			w.failLocked(checkPaidOnce, "%s and %s have the same key", w.describe(paid[0]), w.describe(paid[1]))
		}
	}
}
