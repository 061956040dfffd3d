package simulator

import (
	"crypto/ecdsa"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// strayingPayer pays through the network, and then uses its account without it: it moves the money away, uses the slot
// for something else, or exits the vault.
func strayingPayer(w *world, e event, d dice) {
	s := w.newStranger(e.name("strayer"))
	if s == nil {
		return
	}
	defer s.close()
	key := pick(d, w.accomplices...)
	if !w.sleep(4*w.roundTrip) || !w.awaitBlock() {
		return
	}
	env := w.invent(d, key, 0)
	env.Recipient = w.host(pick(d, w.wallets...).name).wallet.address
	switch n := d.IntN(10); {
	case w.inVault() || n < 6:
	case n < 8:
		s.payWithoutMoney(d, key, env)
		return
	default:
		w.payOnTheChain(key, env)
		return
	}
	p := w.sign(key, env)
	s.deliver(d, p, w.honest(p2p.RoleValidator))
	switch {
	case p == nil || !w.sleep(between(d, 0, 3*w.roundTrip)):
	case w.inVault():
		w.leaveVault(d, key)
	default:
		w.void(d, key, p)
		s.payAgain(d, key, p)
	}
}

// payAgain fetches back the money for a payment that the payer has tried to void, and pays the same payee a part of it.
func (s *stranger) payAgain(d dice, key *ecdsa.PrivateKey, p *payment) {
	w := s.world
	if !w.sleep(w.blocks(2)) {
		return
	}
	var stashed int64
	w.locked(func() { stashed = min(w.balance(addressOf(w.bystanders[1])), p.debit()) })
	w.enact(w.bystanders[1], transfer(testnet.Asset, p.Sender, uint64(stashed)))
	if w.sleep(w.blocks(1 + w.finalityLag)) {
		env := w.invent(d, key, 0)
		env.Recipient = p.Recipient
		env.Amount.SetUint64(min(env.Amount.Uint64(), cent))
		s.deliver(d, w.sign(key, env), w.honest(p2p.RoleValidator))
	}
}

// payWithoutMoney moves an account's money away, and makes many payments before that is final. They may conflict.
func (s *stranger) payWithoutMoney(d dice, key *ecdsa.PrivateKey, env fastpay.Envelope) {
	w := s.world
	w.enact(key, transfer(testnet.Asset, addressOf(w.bystanders[1]), w.stray(key)))
	w.sleep(min(2100*time.Millisecond, time.Duration(w.finalityLag)*w.blockTime/2))
	env.ValidBefore = chainNow() + w.minSettle + 3
	if d.chance(50) || w.fees {
		s.sendChain(env, key, 24, func() common.Address { return env.Recipient })
		return
	}
	env.Amount.SetOne()
	s.deliver(d, w.sign(key, env), w.honest(p2p.RoleValidator))
	for i := 0; i < 6 && w.sleep(2*w.roundTrip); i++ {
		s.equivocate(d, key, 0)
	}
}

// payOnTheChain sends a payment to the chain without the validators, and to its payee only much later.
func (w *world) payOnTheChain(key *ecdsa.PrivateKey, env fastpay.Envelope) {
	const payeesWait = 30 * time.Second // section 10
	w.stray(key)
	var e *epoch
	w.locked(func() { e = w.epochOf(env.CommitteeID) })
	tx, err := e.rules.SignTx(env, key)
	if !w.must(err) {
		return
	}
	w.log("the payer sends %s to the chain: %s", short(tx.ID()), errorText(w.sponsor(tx.Transaction(e.committee), tx.Sender())))
	if w.sleep(payeesWait + w.blocks(3+w.finalityLag)) {
		w.handToPayee(w.sign(key, env), nil)
		w.sleep(payeesWait + w.blocks(3))
	}
}

// stray records that an account acts outside the protocol, and returns its balance.
func (w *world) stray(key *ecdsa.PrivateKey) (balance uint64) {
	w.locked(func() {
		w.setState(addressOf(key), strayed, true)
		balance = uint64(w.balance(addressOf(key)))
	})
	return balance
}

// leaveVault exits the vault. It also repeats the request, or tries to complete the exit early.
func (w *world) leaveVault(d dice, key *ecdsa.PrivateKey) {
	account, delay := addressOf(key), time.Duration(w.maxLife)*time.Second+w.blocks(1)
	request, complete := w.vaultVersion.EncodeRequestExit(testnet.Asset, account), w.vaultVersion.EncodeCompleteExit(testnet.Asset, account)
	early := between(d, 0, delay/2)
	w.callVault(key, request)
	w.sleep(early)
	w.callVault(key, pick(d, request, complete))
	if w.sleep(delay - early) {
		w.enact(key, tx76.Call{To: new(w.vault()), Input: complete})
	}
}

// void sends a transaction that competes with a payment for its money or its slot, and may imitate it.
func (w *world) void(d dice, key *ecdsa.PrivateKey, p *payment) {
	imitate := func(to common.Address, units uint64) tx76.Call {
		return tx76.Call{To: &testnet.Asset, Input: tempo.EncodeTransferWithMemo(to, uint256.NewInt(units), p.id)}
	}
	calls := pick(d,
		[]tx76.Call{transfer(testnet.Asset, addressOf(w.bystanders[1]), w.stray(key))},
		[]tx76.Call{imitate(p.Recipient, cent+1)},
		[]tx76.Call{imitate(p.Recipient, p.Amount.Uint64()), imitate(addressOf(w.bystanders[1]), 1)})
	tx := w.newTransaction(1_500_000, 5*gwei, calls...)
	switch n := d.IntN(10); {
	case n < 5:
		tx.NonceKey, tx.Nonce = p.Lane().NonceKey(p.epoch.committee), p.Seq
	case n < 8 && w.sleep(w.blocks(2)): // it follows the payment with a smaller one that has the same memo
		tx.NonceKey, tx.Nonce, tx.Calls = p.Lane().NonceKey(p.epoch.committee), p.Seq+1, []tx76.Call{imitate(p.Recipient, cent+1)}
	}
	w.log("the payer competes with %s: %s", short(p.id), errorText(w.send(tx, key)))
}
