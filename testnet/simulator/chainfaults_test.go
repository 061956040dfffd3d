package simulator

import (
	"context"
	"crypto/ecdsa"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

const (
	gwei = 1_000_000_000
	// blacklist is the id of the issuer's policy, which is the first that is created.
	blacklist = 2
	// burnedGas is the gas of one call in a contested block. Four of them leave room for the smallest batches.
	burnedGas = 7_400_000
)

func (w *world) mine() {
	for w.sleep(w.blockTime) {
		var halted bool
		if w.locked(func() { halted = w.halts.cover(time.Now(), time.Now()) }); !halted {
			w.mineBlock()
		}
		w.progress()
	}
}

// haltedChain stops the production of blocks.
func haltedChain(w *world, e event, _ dice) {
	w.impair(func() {
		var contested *span
		w.locked(func() { w.halts.set(true); contested = w.contested.open() })
		w.sleep(e.length)
		w.locked(func() { w.halts.set(false); contested.to = time.Now().Add(w.blockTime) })
		w.sleep(w.blocks(w.finalityLag + 1))
	}, w.honest()...)
}

// mineBlock produces a block, and records it in the ledger before any checker can look at its effects.
func (w *world) mineBlock() {
	var err error
	w.locked(func() {
		if _, err = w.network.Chain.Mine(); err == nil {
			err = w.readBlocks()
		}
	})
	w.must(err)
}

// transact sends calls from an account at the patron's expense.
func (w *world) transact(from *ecdsa.PrivateKey, calls ...tx76.Call) {
	w.must(w.send(w.newTransaction(3_000_000, 2*gwei, calls...), from))
}

// newTransaction returns a transaction that depends on no other one.
func (w *world) newTransaction(gas, tip uint64, calls ...tx76.Call) *tx76.Transaction {
	tx := &tx76.Transaction{ChainID: w.rules.ChainID(), Gas: gas, Calls: calls}
	tx.MaxPriorityFeePerGas.SetUint64(tip)
	tx.MaxFeePerGas.SetUint64(max(devchain.MaxBaseFee, testnet.BaseFee) + tip)
	w.locked(func() {
		w.nonceKeys++
		tx.NonceKey.SetUint64(w.nonceKeys)
	})
	return tx
}

// send signs and sends a transaction.
func (w *world) send(tx *tx76.Transaction, from *ecdsa.PrivateKey) (err error) {
	tx.FeeToken, tx.Sponsored = &w.feeToken, from != patron
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from); err != nil {
		return err
	}
	return w.sponsor(tx, addressOf(from))
}

// sponsor sends a transaction that its sender has signed.
func (w *world) sponsor(tx *tx76.Transaction, sender common.Address) error {
	if tx.FeeToken = &w.feeToken; tx.Sponsored {
		if err := tx.SignSponsor(sender, patron); err != nil {
			return err
		}
	}
	return w.node.Call(nil, "eth_sendRawTransaction", hexutil.Bytes(tx.Encode()))
}

// invoke returns a call of a function whose arguments are words.
func invoke(contract common.Address, function string, arguments ...common.Hash) tx76.Call {
	input := crypto.Keccak256([]byte(function))[:4]
	for _, a := range arguments {
		input = append(input, a[:]...)
	}
	return tx76.Call{To: &contract, Input: input}
}

func number(n uint64) common.Hash       { return uint256.NewInt(n).Bytes32() }
func word(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

func transfer(token, to common.Address, units uint64) tx76.Call {
	return invoke(token, "transfer(address,uint256)", word(to), number(units))
}

func setFrozen(account common.Address, frozen uint64) tx76.Call {
	return invoke(tempo.PolicyRegistry, "modifyPolicyBlacklist(uint64,address,bool)", number(blacklist), word(account), number(frozen))
}

// awaitBlock waits for the next block, and reports whether the run continues.
func (w *world) awaitBlock() bool {
	for height := w.network.Chain.Height(); ; {
		news := w.news.Next()
		if w.network.Chain.Height() > height {
			return true
		}
		select {
		case <-news:
		case <-w.ctx.Done():
			return false
		}
	}
}

// enact sends the calls of a fault or its repair, and waits until they are executed.
func (w *world) enact(from *ecdsa.PrivateKey, calls ...tx76.Call) {
	w.must(w.send(w.newTransaction(3_000_000, 2_000*gwei, calls...), from))
	w.awaitBlock()
}

// contestedBlocks burns gas in every block, which also raises the base fee. The validators can find room beside the
// other calls, or outbid them, unless those fill the blocks at a very high price.
func contestedBlocks(w *world, e event, d dice) {
	calls, tip := pick(d, 2, 3, 4, 4), pick[uint64](d, gwei/2, 3*gwei, 20*gwei, 1_000*gwei)
	w.log("others burn %d quarters of each block at a tip of %.1f gwei", calls, float64(tip)/gwei)
	var s *span
	w.locked(func() {
		w.crowded = true
		if s = new(span); calls == 4 {
			s = w.contested.open()
		}
	})
	for end := time.Now().Add(e.length); time.Now().Before(end); {
		for range calls {
			tx := w.newTransaction(burnedGas, tip, tx76.Call{Input: []byte{0xfe}}) // an invalid instruction uses all gas
			tx.ValidBefore = chainNow() + w.seconds(1) + 4
			w.must(w.send(tx, patron))
		}
		if !w.awaitBlock() {
			break
		}
	}
	w.locked(func() { s.to = time.Now().Add(w.blocks(1) + 4*time.Second) })
}

// emptySponsors takes the money out of some or all sponsors' accounts, and returns it later. One payment may be
// certified just before, and some are waiting for votes by then.
func emptySponsors(w *world, e event, d dice) {
	var payees []common.Address
	for _, h := range some(d, w.honest(p2p.RoleClient)[1:3], 70) {
		payees = append(payees, h.wallet.address)
	}
	w.drain(some(d, w.honest(p2p.RoleValidator), pick(d, 50, 100)), 0, func() {
		if d.chance(50) {
			w.payDuringNodeFailure(w.otherWallet(w.richWallet(), d), w.blocks(2)+2*time.Second)
		}
		w.sleep(e.length)
		w.payEach(w.richWallet(), payees...)
	})
}

// nearlyEmptySponsors leaves the sponsors less than the payments cost that the validators certify at that moment.
func nearlyEmptySponsors(w *world, e event, d dice) {
	w.drain(w.honest(p2p.RoleValidator), leastGas+cent, func() {
		w.payEach(w.richWallet(), newAddresses(d, 24)...)
		w.sleep(max(e.length, 25*time.Second))
	})
}

// drain leaves some units in the accounts of sponsors from the next block until meanwhile returns.
func (w *world) drain(hosts []*host, left int64, meanwhile func()) {
	w.mute(func() {
		w.awaitBlock()
		for _, h := range hosts {
			var taken int64
			w.locked(func() { taken = max(0, w.gasOf(h)-left) })
			w.log("the sponsor of %s loses %s", h.name, money(taken))
			w.must(w.send(w.newTransaction(1_000_000, 2_000*gwei, transfer(w.feeToken, addressOf(patron), uint64(taken))), h.account))
		}
		meanwhile()
		for _, h := range hosts {
			w.transact(patron, transfer(w.feeToken, addressOf(h.account), w.sponsorBalance))
		}
		w.sleep(w.blocks(2))
	}, hosts...)
}

// gasOf returns the balance of a validator's sponsor. mu must be held.
func (w *world) gasOf(h *host) int64 {
	return w.chain.balances[holding{w.feeToken, addressOf(h.account)}]
}

// refillSponsors does what operators do when their sponsors run low.
func (w *world) refillSponsors() {
	for _, h := range w.honest(p2p.RoleValidator) {
		var held int64
		if w.locked(func() { held = w.gasOf(h) }); held < ample/2 {
			w.transact(patron, transfer(w.feeToken, addressOf(h.account), ample))
		}
	}
}

// freeze has the issuer freeze a payer, a payee or the vault for a while. It prefers the payer of a payment that
// is about to be certified.
func freeze(w *world, e event, d dice) {
	accounts := []common.Address{w.host(pick(d, w.walletNames()...)).wallet.address, addressOf(pick(d, w.accomplices...)), addressOf(w.bystanders[0])}
	if w.inVault() {
		accounts[2] = w.vault()
	}
	account := pick(d, accounts...)
	if p := w.awaitPayment(pick(d, 0, 10*time.Second)); p != nil {
		account = p.Sender
	}
	w.freezeFor(account, e.length)
}

func (w *world) freezeFor(account common.Address, length time.Duration) {
	w.enact(patron, setFrozen(account, 1))
	w.sleep(length)
	w.enact(patron, setFrozen(account, 0))
}

// awaitPayment returns the next payment to a dishonest payer, or nil if there is none for some time.
func (w *world) awaitPayment(patience time.Duration) (p *payment) {
	for began, timeout := time.Now(), time.After(patience); p == nil; {
		select {
		case <-w.news.Next():
		case <-timeout:
			return nil
		}
		w.locked(func() {
			for _, q := range w.payments.all {
				if !q.seen.Before(began) && strings.HasPrefix(w.names[q.Recipient], "mallory") {
					p = q
				}
			}
		})
	}
	return p
}

// receivePolicy has a payee refuse all transfers for a while, and a user pay it. In a vault that concerns only payouts.
func receivePolicy(w *world, e event, _ dice) {
	o := orderOf(addressOf(w.bystanders[0]), cent)
	o.Payout = w.inVault()
	w.users.Go(func() {
		if w.inVault() || w.sleep(e.length) {
			w.act(w.richWallet(), "payment", func(ctx context.Context, c *client.Client) error {
				_, err := c.Pay(ctx, o)
				return err
			})
		}
	})
	w.refuseTransfers(w.bystanders[0], e.length)
}

func (w *world) refuseTransfers(key *ecdsa.PrivateKey, length time.Duration) {
	const rejectAll, allowAll = 0, 1
	set := func(payers uint64) {
		w.enact(key, tx76.Call{To: &tempo.PolicyRegistry, Input: tempo.EncodeSetReceivePolicy(payers, allowAll, common.Address{})})
	}
	set(rejectAll)
	w.sleep(length)
	set(allowAll)
}

// sponsorPolicy keeps fees from reaching some sponsors: they refuse transfers, or the issuer freezes them.
func sponsorPolicy(w *world, e event, d dice) {
	var (
		faults  sync.WaitGroup
		length  = max(e.length, 20*time.Second)
		refusal = d.chance(50)
	)
	for _, h := range some(d, w.honest(p2p.RoleValidator), 70) {
		switch {
		case refusal && w.wealthy() && !w.has(kindEmptied): // nobody has to refill them meanwhile
			faults.Go(func() { w.refuseTransfers(h.account, length) })
		case !w.gasInAsset:
			faults.Go(func() { w.freezeFor(addressOf(h.account), length) })
		}
	}
	faults.Wait()
}

// seizure has the issuer burn some of the vault's tokens, and replace them later. Somebody deposits meanwhile.
func seizure(w *world, e event, _ dice) {
	w.enact(patron, setFrozen(w.vault(), 1), invoke(testnet.Asset, "burnBlocked(address,uint256)", word(w.vault()), number(dollar)), setFrozen(w.vault(), 0))
	w.depositBlindly(patron, cent)
	w.sleep(e.length)
	w.enact(patron, setFrozen(w.vault(), 0), transfer(testnet.Asset, w.vault(), dollar))
}
