//go:build e2e

package devchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Only the issuer can freeze an account. The account can then neither send nor receive, and only then can its tokens be
// burned.
func TestIssuerFreezesAndBurns(t *testing.T) {
	c := start(t, today)
	issuer, blacklist := devAccount(t), wordOf(2)
	executes := func(from account, contract common.Address, data []byte) bool {
		hash := c.send(c.sponsored(offering(draft(c.nonce(from), tx76.Call{To: &contract, Input: data}), 0), from))
		c.mine()
		return c.receipt(hash).Status == 1
	}
	succeeds := func(from account, data []byte) bool { return executes(from, tempo.PathUSD, data) }
	freeze := func(frozen uint64) {
		data := input("modifyPolicyBlacklist(uint64,address,bool)", blacklist, addressWord(c.alice.address), wordOf(frozen))
		require.True(t, executes(issuer, tempo.PolicyRegistry, data))
	}
	apply, burn := input("changeTransferPolicyId(uint64)", blacklist), input("burnBlocked(address,uint256)", addressWord(c.alice.address), usd(1).Bytes32())
	require.False(t, succeeds(issuer, apply), "the policy does not exist")
	require.True(t, executes(issuer, tempo.PolicyRegistry, input("createPolicy(address,uint8)", addressWord(issuer.address), wordOf(1))))
	require.False(t, succeeds(c.bob, apply))
	require.True(t, succeeds(issuer, apply))
	require.Equal(t, blacklist[:], c.call(tempo.PathUSD, input("transferPolicyId()")))
	require.False(t, succeeds(issuer, burn), "the account is not frozen")

	freeze(1)
	before := c.balance(tempo.PathUSD, c.alice.address)
	require.False(t, succeeds(c.alice, tempo.EncodeTransfer(c.bob.address, usd(1))))
	require.False(t, succeeds(issuer, tempo.EncodeTransfer(c.alice.address, usd(1))))
	require.False(t, succeeds(c.bob, burn))
	require.True(t, succeeds(issuer, burn))
	c.holds(c.alice, before.Sub(before, usd(1)))

	freeze(0)
	require.True(t, succeeds(c.alice, tempo.EncodeTransfer(c.bob.address, usd(1))))
}
