//go:build e2e

package devchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// The built-in policies.
const rejectAll, allowAll = 0, 1

func atT6(cfg *devchain.Config) { cfg.Fork = devchain.T6 }

// input returns calldata whose arguments are words.
func input(signature string, words ...common.Hash) []byte {
	data := crypto.Keccak256([]byte(signature))[:4]
	for _, w := range words {
		data = append(data, w[:]...)
	}
	return data
}

func wordOf(x uint64) common.Hash              { return uint256.NewInt(x).Bytes32() }
func addressWord(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

// calls has an account call a contract in the next block, and returns the receipt.
func (c *chain) calls(from account, contract common.Address, data []byte) *types.Receipt {
	c.t.Helper()
	hash := c.send(c.sponsored(draft(c.nonce(from), tx76.Call{To: &contract, Input: data}), from))
	c.mine()
	return c.receipt(hash)
}

// refuses sets a payee's receive policy.
func (c *chain) refuses(payee account, payers, tokens uint64, recovery common.Address) {
	c.t.Helper()
	r := c.calls(payee, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(payers, tokens, recovery))
	require.EqualValues(c.t, 1, r.Status)
	require.Equal(c.t, []common.Hash{tempo.TopicReceivePolicyUpdated, addressWord(payee.address)}, r.Logs[1].Topics)
}

// refusal checks a payment of pathUSD with the registry.
func (c *chain) refusal(from, to account) tempo.Refusal {
	c.t.Helper()
	why, err := tempo.DecodeValidateReceivePolicy(c.call(tempo.PolicyRegistry, tempo.EncodeValidateReceivePolicy(tempo.PathUSD, from.address, to.address)))
	require.NoError(c.t, err)
	return why
}

// The guard holds a refused transfer, and the policy's recovery account can claim it.
func TestRefusedTransferIsWithTheGuard(t *testing.T) {
	for name, tt := range map[string]struct {
		recovery, claimant func(*chain) account
		resume             bool // the payee claims the money for itself, although its policy refuses it
	}{
		"the payer claims":   {func(*chain) account { return account{} }, func(c *chain) account { return c.alice }, false},
		"the payee claims":   {func(c *chain) account { return c.bob }, func(c *chain) account { return c.bob }, true},
		"another one claims": {func(c *chain) account { return c.carol }, func(c *chain) account { return c.carol }, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := start(t, atT6)
			c.calls(c.alice, tempo.PathUSD, tempo.EncodeTransfer(c.bob.address, usd(1))) // the first use of a lane costs extra gas
			require.Equal(t, tempo.RefusesNothing, c.refusal(c.alice, c.bob))
			c.refuses(c.bob, rejectAll, allowAll, tt.recovery(c).address)
			require.Equal(t, tempo.RefusesPayer, c.refusal(c.alice, c.bob))

			memo := common.Hash{7}
			r := c.calls(c.alice, tempo.PathUSD, tempo.EncodeTransferWithMemo(c.bob.address, usd(10), memo))
			require.EqualValues(t, 1, r.Status, "the call goes well")
			require.Len(t, r.Logs, 3, "a use of the nonce, Transfer, TransferBlocked, and no TransferWithMemo")
			moved, ok := tempo.ParseTransfer(r.Logs[1])
			require.True(t, ok)
			require.Equal(t, tempo.ReceivePolicyGuard, moved.To)
			blocked, ok := tempo.ParseTransferBlocked(r.Logs[2])
			require.True(t, ok)
			require.Equal(t, tx76.MemoTransfer{Token: tempo.PathUSD, From: c.alice.address, To: c.bob.address, Amount: *usd(10), Memo: memo}, blocked.Transfer)
			require.Equal(t, tt.claimant(c).address, blocked.Claimant)
			c.holds(c.alice, usd(89))
			c.holds(c.bob, usd(6))
			require.Equal(t, usd(10), c.balance(tempo.PathUSD, tempo.ReceivePolicyGuard))

			claim := func(who account, to common.Address) uint64 {
				return c.calls(who, tempo.ReceivePolicyGuard, tempo.EncodeClaim(to, []byte(blocked.Receipt))).Status
			}
			for _, other := range []account{c.alice, c.bob, c.carol} {
				if other.address != blocked.Claimant {
					require.Zero(t, claim(other, other.address), "only one account may claim")
				}
			}
			to, status := c.bob.address, uint64(0)
			if tt.resume {
				status = 1
			}
			require.Equal(t, status, claim(tt.claimant(c), to))
			if !tt.resume {
				to = c.alice.address
				require.EqualValues(t, 1, claim(c.alice, to))
			}
			require.True(t, c.balance(tempo.PathUSD, tempo.ReceivePolicyGuard).IsZero())
			require.Zero(t, claim(tt.claimant(c), to), "claimed once")
		})
	}
}

// A receive policy follows its lists, including later changes to their members.
func TestReceivePolicyNamesLists(t *testing.T) {
	c := start(t, atT6)
	create := func(kind uint64) uint64 {
		r := c.calls(c.bob, tempo.PolicyRegistry, input("createPolicy(address,uint8)", addressWord(c.bob.address), wordOf(kind)))
		require.EqualValues(t, 1, r.Status)
		return r.Logs[1].Topics[1].Big().Uint64()
	}
	list := func(who account, function string, id uint64, member common.Address, listed uint64) uint64 {
		return c.calls(who, tempo.PolicyRegistry, input(function+"(uint64,address,bool)", wordOf(id), addressWord(member), wordOf(listed))).Status
	}
	friends, banned := create(0), create(1)
	require.EqualValues(t, []uint64{2, 3}, []uint64{friends, banned})
	c.refuses(c.bob, friends, banned, common.Address{})
	require.Equal(t, tempo.RefusesPayer, c.refusal(c.alice, c.bob), "on no list of friends")
	require.EqualValues(t, 1, list(c.bob, "modifyPolicyWhitelist", friends, c.alice.address, 1))
	require.Equal(t, tempo.RefusesNothing, c.refusal(c.alice, c.bob))
	require.Equal(t, tempo.RefusesPayer, c.refusal(c.carol, c.bob))
	require.EqualValues(t, 1, list(c.bob, "modifyPolicyBlacklist", banned, tempo.PathUSD, 1))
	require.Equal(t, tempo.RefusesToken, c.refusal(c.alice, c.bob))

	require.Zero(t, list(c.alice, "modifyPolicyBlacklist", banned, tempo.PathUSD, 0), "it is Bob's list")
	require.Zero(t, list(c.bob, "modifyPolicyWhitelist", banned, tempo.PathUSD, 0), "it is not a whitelist")
	require.Zero(t, c.calls(c.bob, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(4, allowAll, common.Address{})).Status, "there is no policy 4")
	require.Zero(t, c.calls(c.alice, tempo.PathUSD, tempo.EncodeTransfer(tempo.ReceivePolicyGuard, usd(1))).Status, "transfers to the guard revert")
}

// As on a real node, the first payment of a lane exceeds the gas limit of payments if it is also the first transfer
// that the guard records.
func TestFirstRefusedPaymentIsOutOfGas(t *testing.T) {
	c := start(t, atT6)
	c.refuses(c.bob, rejectAll, allowAll, common.Address{})
	r := c.calls(c.alice, tempo.PathUSD, tempo.EncodeTransferWithMemo(c.bob.address, usd(10), common.Hash{7}))
	require.Zero(t, r.Status)
	require.EqualValues(t, 1_000_000, r.GasUsed)
	c.holds(c.alice, usd(100))
}

// Before T6 there are no receive policies.
func TestNoReceivePoliciesBeforeT6(t *testing.T) {
	c := start(t)
	require.Empty(t, c.call(tempo.PolicyRegistry, tempo.EncodeValidateReceivePolicy(tempo.PathUSD, c.alice.address, c.bob.address)))
	c.calls(c.bob, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(rejectAll, allowAll, common.Address{}))
	c.calls(c.alice, tempo.PathUSD, tempo.EncodeTransfer(c.bob.address, usd(10)))
	c.holds(c.bob, usd(15))
}
