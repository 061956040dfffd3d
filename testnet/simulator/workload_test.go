package simulator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// action is something that the user of an honest wallet does. It may fail, because the wallet may be offline or have no
// money.
type action struct {
	name      string
	weight    int
	vaultOnly bool
	run       func(w *world, ctx context.Context, h *host, c *client.Client, d dice) error
}

var actions = []action{
	{"payment", 20, false, payOnce},
	{"chain of payments", 30, false, payOnward},
	{"burst", 3, false, payMany},
	{"invoice", 12, false, sell},
	{"refund", 8, false, refund},
	{"ordinary transfer", 4, false, receiveTransfer},
	{"deposit", 5, true, deposit},
	{"payout", 8, true, payOut},
}

// actionTimeout is how long a user waits.
const actionTimeout = 15 * time.Second

// work starts random actions for some time, and waits for them. pace is the mean time between two actions.
func (w *world) work(d dice, length, pace time.Duration) {
	var (
		running sync.WaitGroup
		choices []action
	)
	for _, a := range actions {
		for range a.weight {
			if w.inVault() || !a.vaultOnly {
				choices = append(choices, a)
			}
		}
	}
	wallets := w.honest(p2p.RoleClient)
	pace = pace * 4 / time.Duration(max(4, len(wallets)))
	for end := time.Now().Add(length); time.Now().Before(end) && w.sleep(between(d, 0, 2*pace)); {
		a, h, d := pick(d, choices...), pick(d, wallets...), d.fork()
		running.Go(func() {
			if w.act(h, a.name, func(ctx context.Context, c *client.Client) error { return a.run(w, ctx, h, c, d) }) {
				w.count("action: " + a.name)
			}
		})
	}
	running.Wait()
}

// act uses a wallet, and reports whether that has succeeded.
func (w *world) act(h *host, name string, f func(context.Context, *client.Client) error) (done bool) {
	w.use(h, func(ctx context.Context, p *testnet.Peer) {
		ctx, cancel := context.WithTimeout(ctx, actionTimeout)
		defer cancel()
		err := f(ctx, p.Client)
		if done = err == nil; !done {
			w.log("%s: %s: %v", h.name, name, err)
		}
	})
	return done
}

// otherWallet returns a random wallet other than h.
func (w *world) otherWallet(h *host, d dice) *host {
	for {
		if other := w.host(pick(d, w.wallets...).name); other != h {
			return other
		}
	}
}

// anyPayee returns a wallet, an account without a wallet, a dishonest payer's account or a new one.
func (w *world) anyPayee(h *host, d dice) common.Address {
	switch n := d.IntN(10); n {
	case 0, 1:
		return addressOf(w.bystanders[0])
	case 2, 3:
		return addressOf(pick(d, w.accomplices...))
	case 4:
		return newAddress(d)
	}
	return w.otherWallet(h, d).wallet.address
}

func newAddress(d dice) common.Address {
	return common.BytesToAddress(crypto.Keccak256(fmt.Append(nil, d.Uint64())))
}

func newAddresses(d dice, count int) (addresses []common.Address) {
	for range count {
		addresses = append(addresses, newAddress(d))
	}
	return addresses
}

func orderOf(to common.Address, units uint64) client.Order {
	return client.Order{To: to, Asset: testnet.Asset, Amount: *uint256.NewInt(units), Parents: client.Parents{Auto: true}}
}

// payOnce makes a payment with an idempotency key, and repeats the request later, as a program does after a timeout.
// The key is also the note, by which [world.checkBooks] recognizes a second payment.
func payOnce(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	o := orderOf(w.anyPayee(h, d), between[uint64](d, 1, dollar))
	o.Note = fmt.Sprintf("once %d", d.Uint32())
	w.locked(func() { h.wallet.keys = append(h.wallet.keys, o.Note) })
	pay := func(ctx context.Context, c *client.Client) error {
		_, _, err := c.PayOnce(ctx, o.Note, o)
		return err
	}
	pause := between(d, 0, 10*time.Second)
	w.tasks.Go(func() {
		if w.sleep(pause) {
			w.act(h, "repeated payment", pay)
		}
	})
	return pay(ctx, c)
}

// payAtOnce makes a small payment at a moment that an event has chosen.
func (w *world) payAtOnce(h *host) { w.payEach(h, addressOf(w.bystanders[0])) }

// payEach makes a small payment to each payee, without waiting for the QCs.
func (w *world) payEach(h *host, payees ...common.Address) {
	w.act(h, "payment", func(ctx context.Context, c *client.Client) error {
		for _, to := range payees {
			if _, err := c.Pay(ctx, orderOf(to, cent)); err != nil {
				return err
			}
		}
		return nil
	})
}

// richWallet returns the wallet that begins with the most money.
func (w *world) richWallet() *host { return w.host(w.wallets[0].name) }

// payerFor returns the wallet other than the payee that has the most money on the chain.
func (w *world) payerFor(payee *host) (payer *host) {
	others := slices.DeleteFunc(w.honest(p2p.RoleClient), func(h *host) bool { return h == payee })
	w.locked(func() {
		payer = slices.MaxFunc(others, func(a, b *host) int { return cmp.Compare(w.balance(a.wallet.address), w.balance(b.wallet.address)) })
	})
	return payer
}

// spendWhileSettling has a user spend everything as soon as the wallet pays for a settlement, unless the time passes first.
func (w *world) spendWhileSettling(h *host, to common.Address, patience time.Duration) {
	select {
	case <-h.submits.Next():
	case <-time.After(patience):
		return
	case <-w.ctx.Done():
		return
	}
	w.act(h, "spending everything", func(ctx context.Context, c *client.Client) error {
		spendable, err := w.spendable(ctx, h, c)
		if err == nil {
			_, err = c.Pay(ctx, orderOf(to, max(1, spendable)))
		}
		return err
	})
}

// spendable returns the amount that a wallet can pay to anybody.
func (w *world) spendable(ctx context.Context, h *host, c *client.Client) (uint64, error) {
	funds, _, err := c.Funds(ctx, h.wallet.address, testnet.Asset)
	if err != nil {
		return 0, err
	}
	return funds.Spendable.Uint64() - min(funds.Spendable.Uint64(), w.highestFee()), nil
}

// payOnward pays most of a wallet's money to another, which usually passes it on as soon as it has the QC. The money
// may return to a wallet that it has passed.
func payOnward(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	spendable, err := w.spendable(ctx, h, c)
	if err != nil {
		return err
	}
	amount := spendable / 100 * pick[uint64](d, 30, 90, 100)
	to := w.otherWallet(h, d)
	asked := time.Now()
	id, err := c.Pay(ctx, orderOf(to.wallet.address, max(1, amount)))
	w.checkRefusal(h, asked, err)
	if err == nil && d.chance(60) {
		w.act(to, "onward payment", func(ctx context.Context, c *client.Client) error {
			if _, err := c.Wait(ctx, id, fastpay.StageCertified); err != nil {
				return err
			}
			return payOnward(w, ctx, to, c, d)
		})
	}
	return err
}

// highestFee returns the fee of a payment that creates an account.
func (w *world) highestFee() uint64 {
	fee := w.rules.Committees()[0].Fees().Max()
	return fee.Uint64()
}

func (w *world) baseFee() uint64 {
	fees := w.rules.Committees()[0].Fees()
	return fees.Base.Uint64()
}

// payMany makes many small payments without waiting for them. They may all go to new accounts, which costs the most gas.
func payMany(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	toNew := d.chance(30)
	for range pick(d, 5, 12, 40) {
		to := w.anyPayee(h, d)
		if toNew {
			to = newAddress(d)
		}
		if _, err := c.Pay(ctx, orderOf(to, between[uint64](d, 1, cent))); err != nil {
			return err
		}
	}
	return nil
}

// sell issues an invoice, which another wallet pays in full or in part.
func sell(w *world, _ context.Context, h *host, c *client.Client, d dice) error {
	amount := between[uint64](d, 2*cent, dollar)
	r := c.NewRequest(testnet.Asset, *uint256.NewInt(amount), fmt.Sprintf("INV-%d", d.Uint32()), pick(d, 0, chainNow()+20))
	if err := c.Requests().Add(r, time.Now().Add(h.boot().skew)); err != nil || h.boot().off.Load() {
		return err
	}
	w.locked(func() { h.wallet.invoices = append(h.wallet.invoices, r.Note) })
	for range between(d, 1, 2) {
		o := client.RequestOrder{Amount: pick(d, nil, nil, uint256.NewInt(amount/2))}
		w.act(w.otherWallet(h, d), "paying an invoice", func(ctx context.Context, c *client.Client) error {
			_, _, err := c.PayRequest(ctx, &r, o)
			return err
		})
	}
	return nil
}

// refund refunds one of the newest final orders.
func refund(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	final, err := c.Orders().List(orders.Final, 3)
	if err != nil || len(final) == 0 {
		return err
	}
	o := pick(d, final...)
	refund := client.RefundOrder{Order: o.ID, Amount: uint256.NewInt(between(d, 1, o.Amount.Uint64()))}
	if o.Transfer != nil {
		refund.To = addressOf(w.bystanders[1])
		w.locked(func() { h.wallet.refundedTransfers[income{o.Payer, o.Amount.Uint64()}] = true })
	}
	_, _, err = c.Refund(ctx, refund)
	return err
}

// receiveTransfer has an exchange pay a wallet on the chain.
func receiveTransfer(w *world, _ context.Context, h *host, _ *client.Client, d dice) error {
	input := tempo.EncodeTransferWithMemo(h.wallet.address, uint256.NewInt(between[uint64](d, cent, dollar)), request.Memo("gift"))
	w.transact(patron, tx76.Call{To: &testnet.Asset, Input: input})
	return nil
}

func deposit(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	v, err := c.Vault(h.wallet.address)
	if err == nil {
		_, err = v.Deposit(ctx, w.network.File().Assets[0], uint256.NewInt(between[uint64](d, cent, 2*dollar)))
	}
	return err
}

// payOut pays money out of the vault, to the wallet's own account or to another.
func payOut(w *world, ctx context.Context, h *host, c *client.Client, d dice) error {
	o := orderOf(pick(d, h.wallet.address, w.anyPayee(h, d)), between[uint64](d, 1, dollar))
	o.Payout = true
	_, err := c.Pay(ctx, o)
	return err
}

// exit takes a wallet's money out of the vault without the validators, while its user keeps trying to pay.
func exit(w *world, e event, _ dice) {
	h, asset := w.host(e.target), w.network.File().Assets[0]
	var requested vault.Exit
	w.act(h, "requesting an exit", func(ctx context.Context, c *client.Client) error {
		v, err := c.Vault(h.wallet.address)
		if err == nil {
			requested, err = v.RequestExit(ctx, asset, h.wallet.address)
		}
		return err
	})
	if requested.ExitTime != 0 && w.sleep(time.Until(timeOf(requested.ExitTime))+w.blocks(1)) &&
		w.act(h, "completing an exit", func(ctx context.Context, c *client.Client) error {
			v, err := c.Vault(h.wallet.address)
			if err == nil {
				_, err = v.CompleteExit(ctx, asset, h.wallet.address)
			}
			return err
		}) {
		w.count("action: exit")
	}
}
