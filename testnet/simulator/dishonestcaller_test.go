package simulator

import (
	"crypto/ecdsa"
	"math/big"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// dishonestCaller calls the vault's functions with arbitrary arguments. It knows every payment and vote, and has the
// keys of the dishonest payers and validators.
func dishonestCaller(w *world, e event, d dice) {
	for end := time.Now().Add(max(e.length, w.length-e.at)); time.Now().Before(end) && w.sleep(between(d, 0, 3*time.Second)); {
		var active *epoch
		w.locked(func() { active = w.activeEpoch() })
		isDishonest := func(signer int) bool { return active.members[signer].dishonest }
		key := pick(d, w.accomplices...)
		victim := w.host(pick(d, w.wallets...).name).wallet.address
		w.count("dishonest calls")
		switch d.IntN(10) {
		case 0:
			w.callVault(key, w.vaultVersion.EncodeRequestExit(testnet.Asset, victim))
		case 1:
			w.callVault(key, w.vaultVersion.EncodeCompleteExit(testnet.Asset, pick(d, victim, addressOf(key))))
		case 2:
			w.appointAnother(d, active, isDishonest)
		default:
			w.sign(key, w.invent(d, key, 0)) // no validator receives it
			w.settleAnything(d, active, isDishonest)
		}
	}
}

func (w *world) callVault(from *ecdsa.PrivateKey, input []byte) {
	w.transact(from, tx76.Call{To: new(w.vault()), Input: input})
}

// settleAnything calls settle with some recent payments of an epoch, whatever their state. Their votes may be repeated
// or attributed to others, their signatures damaged, and the gas too little. hasKey runs with mu held.
func (w *world) settleAnything(d dice, e *epoch, hasKey func(signer int) bool) {
	var (
		list   []vault.Payment
		ids    []byte
		proofs []vault.Proof
		votes  []vault.Vote
	)
	w.locked(func() {
		candidates := slices.DeleteFunc(slices.Clone(w.payments.all), func(p *payment) bool {
			return p.epoch != e || p.Seq < w.chain.nonce(p.Sender) && !d.chance(10)
		})
		candidates = some(d, candidates[max(0, len(candidates)-12):], 50)
		for i, p := range candidates[:min(len(candidates), 3)] {
			w.logLocked("the dishonest caller sends %s", short(p.id))
			payment := vaultlist.PaymentOf(p.tx)
			if d.chance(20) {
				payment.Signature = slices.Concat([]byte{^payment.Signature[0]}, payment.Signature[1:])
			}
			list, ids = append(list, payment), append(ids, p.id[:]...)
			proofs = append(proofs, w.proofsFor(d, p, i, hasKey)...)
		}
		if d.chance(25) {
			digest := crypto.Keccak256Hash(topic("allegro/v1/vault/list").Bytes(), e.committee.ID().Bytes(), crypto.Keccak256(ids))
			proofs, votes = nil, w.votesFor(d, e, digest, hasKey)
		}
	})
	input := w.vaultVersion.EncodeSettle(vaultlist.CommitteeOf(e.committee), list, votes, proofs)
	gas := max(pick[uint64](d, payoutGas-1, 3_000_000, 3_000_000), 40*uint64(len(input))) // a node requires gas for each byte
	w.must(w.send(w.newTransaction(gas, 3*gwei, tx76.Call{To: new(w.vault()), Input: input}), patron))
}

// proofsFor returns the known votes for the payment at an index of a list, and those that the available keys can sign.
// It may repeat the last vote, or attribute it to the following members too. mu must be held.
func (w *world) proofsFor(d dice, p *payment, index int, hasKey func(signer int) bool) (proofs []vault.Proof) {
	repeats, imitates := d.chance(15), d.chance(15)
	for signer, key := range p.epoch.keys {
		switch {
		case p.votes[signer] != nil:
			proofs = append(proofs, vaultlist.ProofOf(index, p.votes[signer]))
		case hasKey(signer):
			batch, err := fastpay.SignBatch(p.epoch.committee, signer, []fastpay.ID{p.id}, key)
			if err != nil {
				w.failLocked(checkSimulator, "signing a vote: %v", err)
				return nil
			}
			proofs = append(proofs, vaultlist.ProofOf(index, batch.Certificate(0)))
		case imitates && len(proofs) > 0:
			imitation := proofs[0]
			imitation.Signer = big.NewInt(int64(signer))
			proofs = append(proofs, imitation)
		}
	}
	if repeats && len(proofs) > 0 {
		proofs = append(proofs, slices.Repeat(proofs[len(proofs)-1:], 10)...)
	}
	return proofs
}

// appointAnother tries to make a dishonest payer the only validator after an epoch. hasKey runs with mu held.
func (w *world) appointAnother(d dice, e *epoch, hasKey func(signer int) bool) {
	next := vault.Committee{Start: chainNow(), End: chainNow() + 1<<20, Members: []*big.Int{vault.Member(addressOf(w.accomplices[0]), 1)}}
	id := crypto.Keccak256(slices.Concat(topic("allegro/v1/vault/committee").Bytes(), number(w.rules.ChainID()).Bytes(), word(w.vault()).Bytes(),
		next.Body[:], number(next.Start).Bytes(), number(next.End).Bytes(), number(224).Bytes(), number(1).Bytes(), common.BigToHash(next.Members[0]).Bytes()))
	digest := crypto.Keccak256Hash(topic("allegro/v1/vault/successor").Bytes(), e.committee.ID().Bytes(), id)
	var votes []vault.Vote
	w.locked(func() { votes = w.votesFor(d, e, digest, hasKey) })
	w.callVault(patron, vault.EncodeAppoint(vaultlist.CommitteeOf(e.committee), next, votes))
}

// votesFor signs a digest with the members' keys that are available. It may repeat these votes, or sign for the other
// members with a wrong key. mu must be held.
func (w *world) votesFor(d dice, e *epoch, digest common.Hash, hasKey func(signer int) bool) (votes []vault.Vote) {
	copies, imitates := pick(d, 1, 1, 10), d.chance(30)
	for signer := range e.keys {
		key, err := fastpay.VaultKey(e.keys[signer])
		if !hasKey(signer) {
			if key = w.accomplices[0]; !imitates {
				continue
			}
		}
		signature, signErr := crypto.Sign(digest[:], key)
		if err != nil || signErr != nil {
			w.failLocked(checkSimulator, "signing a vote: %v, %v", err, signErr)
			return nil
		}
		signature[32] |= signature[64] << 7 // EIP-2098
		vote := vault.Vote{Signer: big.NewInt(int64(signer)), R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:64])}
		votes = append(votes, slices.Repeat([]vault.Vote{vote}, copies)...)
	}
	return votes
}
