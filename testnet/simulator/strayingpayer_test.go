package simulator

import (
	"crypto/ecdsa"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
)

// strayingPayer pays through the network, and then uses its account without it: it moves the money away, uses the slot
// for something else, or exits the vault.
func strayingPayer(w *world, e event, d dice) {
	s := w.newStranger(fmt.Sprintf("strayer-%d", e.number))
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
	p := w.sign(key, env)
	s.deliver(d, p, w.honest(p2p.RoleValidator))
	switch {
	case p == nil || !w.sleep(between(d, 0, 3*w.roundTrip)):
	case w.inVault():
		w.leaveVault(key)
	default:
		w.void(d, key, p)
	}
}

func (w *world) leaveVault(key *ecdsa.PrivateKey) {
	contract, account := w.vault(), addressOf(key)
	w.transact(key, tx76.Call{To: &contract, Input: w.vaultVersion.EncodeRequestExit(testnet.Asset, account)})
	if w.sleep(time.Duration(w.maxLife)*time.Second + w.blocks(1)) {
		w.enact(key, tx76.Call{To: &contract, Input: w.vaultVersion.EncodeCompleteExit(testnet.Asset, account)})
	}
}

// void sends a transaction that competes with a payment for its money or its slot, and may imitate it.
func (w *world) void(d dice, key *ecdsa.PrivateKey, p *payment) {
	var balance uint64
	w.locked(func() {
		w.setState(p.Sender, strayed, true)
		balance = uint64(w.balance(p.Sender))
	})
	call := pick(d, transfer(testnet.Asset, addressOf(w.bystanders[1]), balance),
		tx76.Call{To: &testnet.Asset, Input: tempo.EncodeTransferWithMemo(p.Recipient, uint256.NewInt(cent+1), p.id)})
	tx := w.newTransaction(1_000_000, 5*gwei, call)
	if d.chance(60) {
		tx.NonceKey, tx.Nonce = p.Lane().NonceKey(p.epoch.committee), p.Seq
	}
	w.log("the payer competes with %s: %s", short(p.id), errorText(w.send(tx, key)))
}
