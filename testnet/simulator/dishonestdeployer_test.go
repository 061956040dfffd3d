package simulator

import (
	"bytes"
	"crypto/ecdsa"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/core/vm/program"
	"github.com/ethereum/go-ethereum/crypto"
)

const checkCreation = "peers start only with a sound vault"

// deployment describes how a dishonest deployer creates a contract.
type deployment struct {
	delay uint64
	// forged means that the deployer's own constructor runs, which gives the deployer a balance.
	forged bool
	// indirect means that it runs in a second call, after the genuine creation of another version 1 vault.
	indirect         bool
	otherCode        bool // it leaves another runtime code
	withoutCommittee bool // it registers no committee
	repeatedMember   bool // the genuine constructor receives a member twice
	pruned           bool // the peer's node lacks the creating transaction
}

// dishonestDeployer creates other vaults for the first committee, and offers network files that name them.
func dishonestDeployer(w *world, e event, d dice) {
	var contested *span
	w.locked(func() { w.crowded, contested = true, w.contested.open() })
	for i := range uint64(6) {
		var key *ecdsa.PrivateKey
		w.locked(func() { key = w.newAccount(fmt.Sprintf("%s-%d", e.name("deployer"), i)) })
		plan := deployment{delay: w.maxLife + i + 1, forged: d.chance(60), pruned: d.chance(60)}
		if d.chance(30) {
			plan.delay = pick(d, w.maxLife-1, vault.MaxDelay, vault.MaxDelay+1, math.MaxUint32)
		}
		if plan.forged {
			plan.indirect, plan.otherCode, plan.withoutCommittee = w.vaultVersion == vault.V1 && d.chance(30), d.chance(30), d.chance(30)
		} else {
			plan.repeatedMember = d.chance(25)
		}
		if rules := w.deploy(key, plan); w.ctx.Err() == nil {
			w.checkDeployment(plan, rules)
		}
	}
	w.locked(func() { contested.to = time.Now().Add(w.blockTime) })
}

// deploy creates a contract, and returns the rules of a network that uses it. It returns nil if the run has failed.
func (w *world) deploy(key *ecdsa.PrivateKey, plan deployment) *fastpay.Rules {
	address := crypto.CreateAddress(addressOf(key), 0)
	helper := address // runs its input as creation code
	switch {
	case plan.indirect:
		runsInput := program.New().Op(vm.CALLDATASIZE).Push(0).Push(0).Op(vm.CALLDATACOPY, vm.CALLDATASIZE).Push(0).Push(0).Op(vm.CREATE)
		w.create(key, 3_000_000, tx76.Call{Input: program.New().ReturnViaCodeCopy(runsInput.Bytes()).Bytes()})
		address = crypto.CreateAddress(helper, 1)
	case !plan.forged && w.vaultVersion == vault.V2:
		address = vault.Address(plan.committee(w.rules.Committees()[0]), plan.delay)
	}
	rules := w.rulesFor(address)
	if rules == nil {
		return nil
	}
	first := rules.Committees()[0]
	calls := []tx76.Call{{Input: w.vaultVersion.EncodeCreation(plan.committee(first), plan.delay)}}
	switch {
	case plan.indirect:
		calls = append(calls, tx76.Call{To: &helper, Input: w.forgedCreation(plan, first, addressOf(key))})
	case plan.forged:
		calls[0].Input = w.forgedCreation(plan, first, addressOf(key))
	case w.vaultVersion == vault.V2:
		calls[0] = tx76.Call{To: &vault.Factory, Input: vault.EncodeFactoryCall(plan.committee(first), plan.delay)}
	}
	w.create(key, 29_000_000, calls...)
	return rules
}

// committee returns the constructor's argument.
func (plan deployment) committee(first *fastpay.Committee) vault.Committee {
	c := vaultlist.CommitteeOf(first)
	if plan.repeatedMember {
		c.Members = append(c.Members, c.Members[0])
	}
	return c
}

// create sends a transaction, and waits for its receipt.
func (w *world) create(key *ecdsa.PrivateKey, gas uint64, calls ...tx76.Call) {
	tx := w.newTransaction(gas, 2_000*gwei, calls...)
	for done := !w.must(w.send(tx, key)); !done && w.awaitBlock(); {
		w.locked(func() { done = w.receipt(tx.Hash()) != nil })
	}
}

// rulesFor returns the network's rules with another vault, or nil if the run has failed.
func (w *world) rulesFor(contract common.Address) *fastpay.Rules {
	if !w.hold(w.starting) {
		return nil
	}
	defer func() { <-w.starting }()
	f := *w.network.File()
	f.Chain.Vault = netfile.Address(contract)
	rules, err := f.Rules()
	w.must(err)
	return rules
}

// forgedCreation returns creation code that imitates the vault's constructor, and gives a thief a balance.
func (w *world) forgedCreation(plan deployment, first *fastpay.Committee, thief common.Address) []byte {
	const delaySlot, booksSlot, officesSlot = 0, 1, 3
	slot := func(key, mapping common.Hash) common.Hash { return crypto.Keccak256Hash(key[:], mapping[:]) }
	p := program.New().Sstore(delaySlot, plan.delay).Sstore(slot(word(thief), slot(word(testnet.Asset), number(booksSlot))).Bytes(), dollar)
	if !plan.withoutCommittee {
		p.Sstore(slot(first.ID(), number(officesSlot)).Bytes(), first.End())
	}
	p.Push(0).Push(first.ID().Bytes()).Push(topicAppointed.Bytes()).Push(64).Push(0).Op(vm.LOG3)
	code := w.codeAt(w.vault())
	if plan.otherCode {
		code = append(code, byte(vm.STOP))
	}
	return p.ReturnViaCodeCopy(code).Bytes()
}

func (w *world) codeAt(contract common.Address) (code hexutil.Bytes) {
	w.must(w.node.Call(&code, "eth_getCode", contract, "latest"))
	return code
}

// checkDeployment checks that the constructor and a starting peer have refused a contract if and only if they must.
func (w *world) checkDeployment(plan deployment, rules *fastpay.Rules) {
	w.log("the deployer has tried %+v", plan)
	isV2, exists := w.vaultVersion == vault.V2, len(w.codeAt(rules.Committees()[0].Vault())) > 0
	if invalid := !plan.forged && (plan.repeatedMember || isV2 && plan.delay > vault.MaxDelay); exists == invalid {
		w.fail(checkContract, "the contract exists: %t, after the deployment %+v", exists, plan)
	}
	next := w.network.Chain.Handler()
	chain := tempo.NewInProcess(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if w.must(err); plan.pruned && bytes.Contains(body, []byte("eth_getTransactionByHash")) {
			http.Error(out, "pruned", http.StatusNotFound)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		next.ServeHTTP(out, r)
	}), w.network.Chain.Client(), tempo.Options{})
	defer chain.Close()
	unsound := !exists || plan.otherCode || plan.withoutCommittee || plan.delay < w.maxLife || plan.delay > vault.MaxDelay ||
		plan.forged && (isV2 || !plan.pruned) // a peer only warns if it cannot verify the creation of version 1
	if err := peer.CheckVault(w.ctx, chain, rules, chainNow()); unsound != (err != nil) {
		w.fail(checkCreation, "after the deployment %+v, the check at start returns: %v", plan, err)
	}
}
