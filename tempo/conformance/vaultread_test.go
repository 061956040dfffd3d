//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// A peer reads the same data for vault accounts as for ordinary ones: balance, next nonce, last outcome, and each
// block's changes.
func TestVaultIsRead(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		s.skipLive("its blocks become final automatically")
		options := tempo.Options{Vault: s.address}
		node, err := tempo.Dial(t.Context(), s.url, options)
		require.NoError(t, err)
		defer node.Close()
		f := followWith(t, s.url, tempo.Finalized, options)
		read := func(who person) tempo.Account {
			a, err := node.Account(t.Context(), s.head(), tempo.PathUSD, who.address, tempo.VaultKey(tempo.PathUSD))
			require.NoError(t, err)
			return a
		}
		require.Equal(t, tempo.Account{Balance: *dollars(15)}, read(s.alice))

		first, second := s.order(s.alice, s.bob, 0, dollars(10)), s.order(s.bob, s.carol, 0, dollars(10))
		require.Equal(t, []vault.Result{vault.Settled, vault.Settled}, s.settle(first, second))
		settled := s.head()
		a := read(s.alice)
		require.Equal(t, []any{*dollars(5), uint64(1), false}, []any{a.Balance, a.Nonce, a.Exiting})
		require.True(t, a.Last.Success)
		require.Equal(t, []tx76.MemoTransfer{{Token: tempo.PathUSD, From: s.alice.address, To: s.bob.address, Amount: *dollars(10), Memo: first.id}}, a.Last.Transfers)
		require.NoError(t, node.CanTransfer(t.Context(), s.head(), tempo.PathUSD, s.alice.address, s.bob.address, common.Hash{}))

		require.True(t, s.calls(s.alice, s.requestExit(s.alice)))
		require.True(t, read(s.alice).Exiting)
		for range finalityLag {
			s.mine()
		}
		f.reaches(s.head())
		var ids []common.Hash
		for _, o := range f.outcomes {
			require.Equal(t, settled.Hash, o.BlockHash)
			ids = append(ids, o.Transfers[0].Memo)
		}
		require.Equal(t, []common.Hash{first.id, second.id}, ids)
		for _, who := range []person{s.alice, s.bob, s.carol} {
			require.True(t, f.touched[who.address])
		}
		s.requireQuickSearch(options, s.alice, tempo.VaultKey(tempo.PathUSD), settled)
	})
}
