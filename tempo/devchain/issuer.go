package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// From T12 on, the first development account is the issuer of every token. It can freeze accounts with a transfer
// policy (TIP-403) and burn their balances.

var (
	selectorChangeTransferPolicy = selectorFor("changeTransferPolicyId(uint64)")
	selectorBurnBlocked          = selectorFor("burnBlocked(address,uint256)")
	errInvalidTransferPolicy     = revertFor("InvalidTransferPolicyId()")
)

// slotTransferPolicy holds the id of a token's transfer policy plus 1, so that an empty slot can mean allowAll. Tempo
// uses another slot and writes it at genesis.
const slotTransferPolicy = 1 << 32

func (w *world) transferPolicy(token common.Address) uint64 {
	if stored := w.integer(w.cell(w.at(token, slotTransferPolicy))); !stored.IsZero() {
		return stored.Uint64() - 1
	}
	return allowAll
}

func (f frame) changeTransferPolicy(token common.Address, policy uint64) error {
	switch {
	case f.caller != DevAccounts()[0]:
		return errUnauthorized
	case policy >= f.nextPolicy():
		return errInvalidTransferPolicy
	}
	f.write(f.at(token, slotTransferPolicy), wordOf(policy+1))
	f.log(event(token, []common.Hash{tempo.TopicTransferPolicyUpdate, keyOf(f.caller), wordOf(policy)}))
	return nil
}

// burnBlocked destroys tokens of a frozen account.
func (f frame) burnBlocked(token, from common.Address, amount *uint256.Int) error {
	held := f.balance(token, from)
	switch {
	case f.caller != DevAccounts()[0]:
		return errUnauthorized
	case f.allows(f.transferPolicy(token), from):
		return errPolicyForbids
	case held.Lt(amount):
		return errInsufficientBalance(held, amount, token)
	}
	f.setBalance(token, from, new(uint256.Int).Sub(held, amount))
	f.setSupply(token, new(uint256.Int).Sub(f.supply(token), amount))
	f.log(tempo.Transfer{Token: token, From: from, Amount: *amount}.Log())
	return nil
}
