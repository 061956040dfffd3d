//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/httpapi/httpapitest"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

const cent = testnet.Dollar / 100

// A shop trades for 30 days. The seed chooses its acceptance policy, the customers' behaviour, its refunds and its
// outages. Every evening, all views of its books and the chain's balances must agree with an independent ledger.
func TestShopsMonth(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		for seed := range uint64(2) {
			t.Run(fmt.Sprintf("%s/seed %d", lane, seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ctx, cancel := context.WithTimeout(t.Context(), 6*time.Hour)
					defer cancel()
					m := startMonth(t, ctx, lane, seed)
					defer m.close(t)
					for range 30 {
						m.day()
					}
					m.reopen()
					m.compare()
					t.Log(m.events)
					require.Len(t, m.events, 13, "the month must contain every kind of event")
				})
			})
		}
	}
}

// month is a network whose clocks skip the nights, and the ledger of its shop.
type month struct {
	*virtual
	ledger
	t       *testing.T
	ctx     context.Context
	random  *rand.Rand
	lane    netfile.Lane
	skipped atomic.Int64 // nanoseconds
	events  map[string]int
	browser *http.Client // of the aggregator's API

	till    *ecdsa.PrivateKey // the shop's second account
	disk    *vfs.MemFS        // of the shop while it is offline
	nonce   uint64            // of the exchange
	opening uint64            // the shop's money at the start
}

func startMonth(t *testing.T, ctx context.Context, lane netfile.Lane, seed uint64) *month {
	m := &month{t: t, ctx: ctx, lane: lane, random: rand.New(rand.NewPCG(seed, 34)), events: make(map[string]int)}
	var err error
	m.till, err = crypto.ToECDSA(crypto.Keccak256([]byte("till")))
	require.NoError(t, err)
	m.virtual = startReady(t, ctx, seed, func(cfg *testnet.Config) {
		cfg.Lane, cfg.Fees, cfg.Validators, cfg.Now = lane, netfile.DefaultFees(lane), 1, m.now
		cfg.Clients = []testnet.Account{{Name: "alice"}, {Name: "shop"}, {Name: "carol"}}
		for i := range cfg.Clients {
			cfg.Clients[i].Balance = 5_000 * testnet.Dollar
		}
		cfg.EditFile = func(f *netfile.File) {
			f.Assets[0].MinAmount = netfile.Amount(*uint256.NewInt(cent))
			f.Committees[0].End += 30 * 86_400
		}
		cfg.EditClient = func(name string, c *client.Config) {
			if name == "shop" {
				c.Accounts = []*ecdsa.PrivateKey{m.till}
				c.Policy = acceptance.Policy{{At: []fastpay.Stage{fastpay.StageCertified, fastpay.StageFinalized}[seed%2]}}
			}
		}
	})
	m.opening = m.money()
	m.serveCheckout()
	return m
}

func (m *month) now() time.Time { return time.Now().Add(time.Duration(m.skipped.Load())) }

func (m *month) shop() *client.Client { return m.Peer("shop").Client }

func (m *month) chance(percent int) bool { return m.random.IntN(100) < percent }

// upTo returns a payable amount of at most max, which must be at least a cent.
func (m *month) upTo(max uint64) uint64 { return cent + m.random.Uint64N(max-cent+1) }

// settle waits until everything that was sent is final.
func (m *month) settle() { waitBlocks(m.t, m.ctx, m.Peer("alice"), 4) }

func (m *month) day() {
	if m.disk == nil || m.chance(70) {
		m.reopen()
		m.compare()
		m.manage()
		m.issue()
	}
	if m.disk == nil && m.chance(30) {
		m.events["outage"]++
		m.disk = m.crash(m.t, "shop")
	}
	for range 3 {
		m.buy()
	}
	m.settle()
	m.skipped.Add(int64(24*time.Hour - time.Minute))
	morning := uint64(m.now().Unix())
	for _, name := range []string{"dave", "alice", "carol"} {
		waitBoard(m.t, m.ctx, m.Peer(name), "the morning", func(b *fastpay.Board) bool { return b.Finalized().Time > morning })
	}
}

// reopen starts the shop if it is offline, and waits for its books.
func (m *month) reopen() {
	if m.disk != nil {
		m.restart(m.t, "shop", m.disk)
		m.disk = nil
	}
	require.NoError(m.t, m.shop().CatchUp(m.ctx))
}

// issue creates invoices that expire during the next night, later or never.
func (m *month) issue() {
	for range 2 {
		var expires uint64
		if hours := []uint64{0, 12, 60}[m.random.IntN(3)]; hours > 0 {
			expires = uint64(m.now().Unix()) + hours*3_600
		}
		amount := 2*testnet.Dollar + m.upTo(10*testnet.Dollar)
		r := m.shop().NewRequest(testnet.Asset, *uint256.NewInt(amount), fmt.Sprintf("INV-%d", len(m.bills)), expires)
		require.NoError(m.t, m.shop().Requests().Add(r, m.now()))
		m.bills = append(m.bills, &bill{Request: r, amount: amount, made: m.now()})
	}
}

// buy lets a customer pay a recent invoice, correctly or not.
func (m *month) buy() {
	b := m.bills[max(0, len(m.bills)-1-m.random.IntN(5))]
	s := &sale{bill: b, meant: b, amount: max(b.open(), cent), at: m.now()}
	switch {
	case b.open() == 0:
		m.events["double payment"]++
		s.amount = b.amount
	case m.chance(35):
		m.events["part payment"]++
		s.amount = m.upTo(s.amount)
	case m.chance(25):
		m.events["overpayment"]++
		s.amount += m.upTo(testnet.Dollar)
	}
	if b.expired(s.at) {
		m.events["late payment"]++
	}
	note := b.Note
	if m.chance(15) {
		s.bill, note = nil, strings.ToLower(note)
	}
	if s.transfer = m.chance(30); s.transfer {
		m.events["transfer"]++
		exchange := testnet.FaucetHolder().Key
		s.payer = crypto.PubkeyToAddress(exchange.PublicKey)
		input := tempo.EncodeTransferWithMemo(b.Payee, uint256.NewInt(s.amount), request.Memo(note))
		s.hash = m.call(m.t, m.ctx, &manualPayer{exchange, s.payer, m.rules(m.t), m.virtual}, ownKey, m.nonce, testnet.Asset, input)
		m.nonce++
	} else {
		customer := m.Peer([]string{"alice", "carol"}[m.random.IntN(2)])
		var err error
		s.payer = customer.Client.Address()
		s.hash, err = customer.Client.Pay(m.ctx, client.Order{To: b.Payee, Asset: testnet.Asset, Amount: *uint256.NewInt(s.amount), Note: note, HashOnly: true})
		require.NoError(m.t, err)
		requireStage(m.t, m.ctx, customer, s.hash, fastpay.StageCertified)
	}
	m.addSale(s)
}

// manage does the shop's office work, and may lose power while its payments are pending.
func (m *month) manage() {
	if len(m.sales) == 0 {
		return
	}
	for _, s := range m.sales[max(0, len(m.sales)-4):] {
		switch {
		case s.bill == nil && s.refunded == 0 && m.chance(50):
			m.events["assignment"]++
			require.NoError(m.t, m.shop().AssignOrder(m.ctx, s.id, s.meant.Note))
			m.assign(s)
		case s.bill != nil && s.bill.excess() >= cent && s.bill.left(s.payer) >= cent && m.chance(40):
			m.events["refund of an excess"]++
			m.refund(s, client.RefundOrder{Invoice: s.bill.Note, Payer: s.payer, Excess: true}, min(s.bill.excess(), s.bill.left(s.payer)))
		case s.left() >= cent && m.chance(15):
			m.events["refund of an order"]++
			m.refund(s, client.RefundOrder{Order: s.id}, s.left())
		case s.bill != nil && s.bill.left(s.payer) >= cent && m.chance(15):
			m.events["refund of an invoice"]++
			amount := m.upTo(s.bill.left(s.payer))
			m.refund(s, client.RefundOrder{Invoice: s.bill.Note, Payer: s.payer, Amount: uint256.NewInt(amount)}, amount)
		}
	}
	if b := m.bills[len(m.bills)-1]; !b.removed && m.chance(25) {
		m.events["removal"]++
		_, _, err := m.shop().Requests().Remove(fastpay.NoteHash(b.Note))
		require.NoError(m.t, err)
		b.removed = true
	}
	if m.chance(30) {
		m.events["own payment"]++
		o := client.Order{To: crypto.PubkeyToAddress(m.till.PublicKey), Asset: testnet.Asset, Amount: *uint256.NewInt(m.upTo(testnet.Dollar))}
		if m.lane == netfile.VaultLane && m.chance(70) {
			o.To, o.Payout = m.shop().Address(), true
		}
		id, err := m.shop().Pay(m.ctx, o)
		require.NoError(m.t, err)
		m.ownFees += feeOf(m.t, m.Peer("shop"), id)
	}
	if m.chance(25) {
		m.events["restart"]++
		m.restart(m.t, "shop", m.crash(m.t, "shop"))
		require.NoError(m.t, m.shop().WaitReady(m.ctx))
	}
	m.settle()
}

// refund makes a refund to the payer of a sale, which must have the wanted amount.
func (m *month) refund(s *sale, o client.RefundOrder, want uint64) {
	o.Key = fmt.Sprint(m.refunds)
	if s.transfer {
		o.To = common.Address{0xc0, 1}
	}
	r, before, err := m.shop().Refund(m.ctx, o)
	require.NoError(m.t, err, "%+v", o)
	require.False(m.t, before)
	require.Equal(m.t, want, r.Amount.Uint64())
	m.addRefund(s, want, o.Order == s.id)
}

// money returns the balances of the shop's accounts on the chain, inside and outside the vault.
func (m *month) money() (sum uint64) {
	options := []tempo.Options{{}}
	if m.lane == netfile.VaultLane {
		options = append(options, tempo.Options{Vault: m.Committee().Vault()})
	}
	for _, o := range options {
		chain := m.Chain.Dial(o)
		defer chain.Close()
		head, err := chain.Header(m.ctx, tempo.Latest)
		require.NoError(m.t, err)
		for _, owner := range m.shop().Accounts() {
			account, err := chain.Account(m.ctx, head, testnet.Asset, owner, tempo.VaultKey(testnet.Asset))
			require.NoError(m.t, err)
			sum += account.Balance.Uint64()
		}
	}
	return sum
}

// compare checks every view of the books against the ledger.
func (m *month) compare() {
	m.compareOrders()
	m.compareInvoices()
	m.compareExport()
}

// compareOrders also records the ids of the orders.
func (m *month) compareOrders() {
	list, err := m.shop().Orders().List("", 1_000)
	require.NoError(m.t, err)
	require.Len(m.t, list, len(m.sales))
	byHash := make(map[common.Hash]orders.Order)
	for _, o := range list {
		if o.Transfer != nil {
			byHash[o.Transfer.TxHash] = o
		} else {
			byHash[o.ID] = o
		}
	}
	for _, s := range m.sales {
		o := byHash[s.hash]
		require.Equal(m.t, []any{orders.Final, s.amount, s.payer, s.bill != nil}, []any{o.State, o.Amount.Uint64(), o.Payer, o.Match != nil})
		require.WithinDuration(m.t, s.at, o.Time, time.Minute)
		if s.id = o.ID; s.bill != nil {
			require.Equal(m.t, []any{s.bill.Note, s.bill.expired(s.at)}, []any{o.Match.Note, o.Match.Late})
		}
	}
}

func (m *month) compareInvoices() {
	listed, _, err := m.shop().Invoices(client.InvoiceFilter{Limit: 1_000})
	require.NoError(m.t, err)
	require.Len(m.t, listed, len(m.bills))
	for i, b := range m.bills {
		shown, err := m.shop().Invoice(b.Note, time.Time{})
		require.NoError(m.t, err)
		for _, inv := range []client.Invoice{shown, listed[len(listed)-1-i]} {
			require.Equal(m.t,
				[]any{b.Note, b.state(m.now()), b.paid, b.refunded, b.open(), b.excess()},
				[]any{inv.Note, inv.State, inv.Paid.Uint64(), inv.Refunded.Uint64(), inv.Open.Uint64(), inv.Excess.Uint64()})
		}
		paid, err := m.shop().Requests().Paid(&shown.KeptRequest)
		require.NoError(m.t, err)
		require.Equal(m.t, b.paid, paid.Uint64(), b.Note)
		if !b.assigned && i >= len(m.bills)-8 { // assignments are not public, and older invoices no longer change
			m.compareCheckout(b)
		}
	}
}

// serveCheckout starts the aggregator's HTTP API.
func (m *month) serveCheckout() {
	server, err := m.Peer("olivia").Aggregator.HTTP(aggregator.HTTPConfig{File: m.File(), Gatherer: m.Peer("olivia").Registry})
	require.NoError(m.t, err)
	listener, done := httpapitest.NewListener(), make(chan error, 1)
	ctx, stop := context.WithCancel(m.ctx)
	go func() { done <- server.Serve(ctx, listener) }()
	m.browser = listener.Client("192.0.2.1:4000")
	m.closers = append(m.closers, func() error {
		m.browser.CloseIdleConnections()
		stop()
		return <-done
	})
}

// compareCheckout checks the state that the checkout page shows.
func (m *month) compareCheckout(b *bill) {
	query := url.Values{"asset": {b.Asset.Hex()}, "amount": {b.Amount.Dec()}, "note": {b.Note}, "since": {b.made.Add(-time.Minute).Format(time.RFC3339)}}
	if b.Expires > 0 {
		query.Set("expires", time.Unix(int64(b.Expires), 0).Format(time.RFC3339))
	}
	resp, err := m.browser.Get(fmt.Sprintf("http://localhost/api/v1/accounts/%s/invoice?%s", b.Payee, query.Encode()))
	require.NoError(m.t, err)
	defer resp.Body.Close()
	type status struct {
		State                       client.InvoiceState
		Paid, Refunded, Due, Excess uint64 `json:",string"`
		Complete                    bool
	}
	var shown status
	require.NoError(m.t, json.NewDecoder(resp.Body).Decode(&shown))
	public := *b
	public.removed = false
	require.Equal(m.t, status{public.state(m.now()), b.paid, b.refunded, b.open(), b.excess(), true}, shown, b.Note)
}

// compareExport exports the month in two periods, and compares the rows with the invoices and with the chain.
func (m *month) compareExport() {
	var rows []exportRow
	cut := m.now().Add(-time.Duration(m.random.IntN(100)) * time.Hour).Truncate(time.Second)
	for _, e := range []client.Export{{Until: cut}, {Since: cut}} {
		e.Assets = m.File().Assets
		var out strings.Builder
		require.NoError(m.t, m.shop().Export(&out, e))
		rows = append(rows, parseExport(m.t, out.String())...)
	}
	require.Len(m.t, rows, len(m.sales)+m.refunds)
	money, dates := m.opening-m.ownFees, make([]string, len(rows))
	paid, refunded := make(map[string]uint64), make(map[string]uint64)
	for i, r := range rows {
		require.Equal(m.t, "final", r.state)
		money += r.received - r.refunded - r.fee
		paid[r.invoice] += r.received
		refunded[r.invoice] += r.refunded
		dates[i] = r.date
	}
	require.IsNonDecreasing(m.t, dates)
	require.Equal(m.t, m.money(), money)
	for _, b := range m.bills {
		require.Equal(m.t, []uint64{b.paid, b.refunded}, []uint64{paid[b.Note], refunded[b.Note]}, b.Note)
	}
}
