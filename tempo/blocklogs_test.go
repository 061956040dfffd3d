package tempo_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Outcomes from a block's logs equal those from receipts, for payments, reverts, batches, transfers without a memo, and
// tokens that are not followed.
func TestLogsAgreeWithReceipts(t *testing.T) {
	s := newScene(t, func(cfg *devchain.Config) {
		for _, token := range devchain.Tokens() {
			balances := make(map[common.Address]*uint256.Int)
			for n := range byte(4) {
				balances[newPerson(t, 1+n).address] = dollars(30)
			}
			cfg.Alloc[token] = balances
		}
		cfg.Alloc[tempo.AlphaUSD][newPerson(t, 4).address] = dollars(1_000)
	})
	random := rand.New(rand.NewPCG(15, 76))
	people, nonces := []person{s.alice, s.bob, s.carol}, make(map[common.Address]uint64)
	const blocks, perBlock = 12, 25
	for range blocks {
		for range perBlock {
			from := people[random.IntN(len(people))]
			s.send(s.batch(random, from, people, nonces[from.address]))
			nonces[from.address]++
		}
		s.mine()
	}
	byReceipts, err := s.client.Outcomes(t.Context(), 1, blocks)
	require.NoError(t, err)
	require.Len(t, byReceipts, blocks*perBlock)

	byLogs, changes := s.followed(blocks, tempo.Everybody)
	require.Equal(t, byReceipts, byLogs)

	// With the scope Readers, balance changes are reported only for accounts that were read.
	outcomes, change := s.followed(blocks, tempo.Readers, s.alice.address)
	require.Equal(t, byReceipts, outcomes)
	require.Equal(t, map[common.Address]tx76.BalanceChange{s.alice.address: changes[s.alice.address]}, change)
	kinds := make(map[[3]int]int)
	for _, o := range byLogs {
		kinds[[3]int{min(len(o.Transfers), 2), o.Plain - len(o.Transfers), map[bool]int{true: 1}[o.Success]}]++
	}
	require.GreaterOrEqual(t, len(kinds), 4, "too few kinds of transactions to compare: %v", kinds)

	head, err := s.client.Header(t.Context(), tempo.Latest)
	require.NoError(t, err)
	for _, p := range people {
		held, err := s.client.BalanceAt(t.Context(), head.Number, head.Hash, tempo.PathUSD, p.address)
		require.NoError(t, err)
		change := changes[p.address]
		want := dollars(30)
		want.Add(want, &change.In).Sub(want, &change.Out)
		require.Equal(t, *want, held, "the changes make up the balance")
	}
}

// batch returns a transaction of one to three random transfers.
func (s *scene) batch(random *rand.Rand, from person, people []person, nonce uint64) []byte {
	tokens := devchain.Tokens()
	tx := &tx76.Transaction{
		ChainID: 31337, Gas: 2_000_000, NonceKey: laneKey, Nonce: nonce, Sponsored: true,
		MaxFeePerGas: *uint256.NewInt(40_000_000_000), ValidBefore: 4_000_000_000,
	}
	for range 1 + random.IntN(3) {
		token := tempo.PathUSD
		if random.IntN(4) == 0 {
			token = tokens[random.IntN(len(tokens))]
		}
		to, amount := people[random.IntN(len(people))].address, dollars(uint64(random.IntN(12)))
		input := tempo.EncodeTransferWithMemo(to, amount, common.Hash{byte(random.IntN(3))})
		if random.IntN(4) == 0 {
			input = tempo.EncodeTransfer(to, amount)
		}
		tx.Calls = append(tx.Calls, tx76.Call{To: &token, Input: input})
	}
	return s.signed(tx, from)
}

// followed reads the given accounts, runs a follower over the blocks 1..last, and returns the reported outcomes and
// pathUSD balance changes.
func (s *scene) followed(last uint64, scope tempo.Scope, read ...common.Address) ([]tx76.Outcome, map[common.Address]tx76.BalanceChange) {
	t, chain := s.t, tempo.New(s.chain.Client(), tempo.Options{})
	defer chain.Close()
	head, err := chain.Header(t.Context(), tempo.Latest)
	require.NoError(t, err)
	for _, a := range read {
		_, err := chain.Account(t.Context(), head, tempo.PathUSD, a, laneKey)
		require.NoError(t, err)
	}
	follower, err := tempo.NewFollower(chain, tempo.FollowerConfig{Tokens: []common.Address{tempo.PathUSD}, Scope: scope, Start: 1, MaxRange: 3})
	require.NoError(t, err)
	var outcomes []tx76.Outcome
	changes := make(map[common.Address]tx76.BalanceChange)
	done := errors.New("done")
	err = follower.Run(context.WithoutCancel(t.Context()), func(u tempo.Update) error {
		outcomes = append(outcomes, u.Outcomes...)
		require.Equal(t, u.Outcomes, u.FinalOutcomes)
		for _, c := range u.Balances {
			sum := changes[c.Account]
			sum.In.Add(&sum.In, &c.In)
			sum.Out.Add(&sum.Out, &c.Out)
			changes[c.Account] = sum
		}
		if u.Finalized.Number == last {
			return done
		}
		return nil
	})
	require.ErrorIs(t, err, done)
	return outcomes, changes
}
