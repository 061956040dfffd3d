package tempo_test

import (
	"errors"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// atT6 configures a chain on which payees can refuse transfers.
func atT6(cfg *devchain.Config) { cfg.Fork = devchain.T6 }

// call makes a person call a contract in the next block, with a separate nonce key.
func (s *scene) call(from person, nonce uint64, contract common.Address, input []byte) tempo.Header {
	s.t.Helper()
	s.send(s.signed(&tx76.Transaction{
		ChainID: 31337, Gas: 2_000_000, NonceKey: *uint256.NewInt(0x99), Nonce: nonce, MaxFeePerGas: *uint256.NewInt(40_000_000_000),
		Calls: []tx76.Call{{To: &contract, Input: input}}, Sponsored: true,
	}, from))
	return s.mine()
}

// Since T6 a payee can refuse a transfer that the token allows.
func TestCanTransferAsksThePayee(t *testing.T) {
	s := newScene(t, atT6)
	can := func(block tempo.Header, from, to person) error {
		return s.client.CanTransfer(t.Context(), block, tempo.PathUSD, from.address, to.address, common.Hash{})
	}
	before := s.mine()
	require.NoError(t, can(before, s.alice, s.bob))
	after := s.call(s.bob, 0, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))
	err := can(after, s.alice, s.bob)
	require.ErrorIs(t, err, tempo.ErrPolicy)
	require.ErrorIs(t, err, tx76.ErrReceivePolicy)
	require.ErrorContains(t, err, "the receive policy of "+s.bob.address.Hex()+" refuses money from "+s.alice.address.Hex())
	require.NoError(t, can(before, s.alice, s.bob), "at a block before")
	require.NoError(t, can(after, s.bob, s.alice))
	after = s.call(s.bob, 1, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(1, 0, common.Address{}))
	require.ErrorContains(t, can(after, s.alice, s.bob), "refuses token "+tempo.PathUSD.Hex())
}

// Transfers that share a request have separate results.
func TestCanTransferEach(t *testing.T) {
	s := newScene(t, atT6)
	block := s.call(s.bob, 0, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))
	var transfers []tempo.TransferCall
	for _, to := range []common.Address{s.alice.address, s.bob.address, {}, s.alice.address} {
		transfers = append(transfers, tempo.TransferCall{Token: tempo.PathUSD, From: s.alice.address, To: to})
	}
	results := s.client.CanTransferEach(t.Context(), block, transfers)
	require.NoError(t, results[0])
	require.ErrorIs(t, results[1], tx76.ErrReceivePolicy)
	require.ErrorContains(t, results[2], "the recipient cannot hold tokens")
	require.NoError(t, results[3])
	require.Empty(t, s.client.CanTransferEach(t.Context(), block, nil))
}

// The follower reports a refused payment, and a log search returns the same outcome.
func TestFollowerReportsRefusedPayments(t *testing.T) {
	s := newScene(t, atT6)
	s.send(s.payment(s.alice, s.bob, 1, 0, common.Hash{1}))
	s.mine()
	s.call(s.bob, 0, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, s.carol.address))
	s.send(s.payment(s.alice, s.bob, 2, 1, common.Hash{2}))
	last := s.mine()

	f, err := tempo.NewFollower(s.client, tempo.FollowerConfig{Tokens: []common.Address{tempo.PathUSD}, Start: 1})
	require.NoError(t, err)
	var refused []tx76.Outcome
	seen := errors.New("seen")
	require.ErrorIs(t, f.Run(t.Context(), func(u tempo.Update) error {
		for _, o := range u.Outcomes {
			if o.BlockNumber == last.Number {
				refused = append(refused, o)
			}
		}
		if u.Latest == last {
			return seen
		}
		return nil
	}), seen)
	require.Len(t, refused, 1)
	require.True(t, refused[0].Success)
	require.Empty(t, refused[0].Transfers)
	require.Len(t, refused[0].Blocked, 1)
	blocked := refused[0].Blocked[0]
	require.Equal(t, tx76.MemoTransfer{Token: tempo.PathUSD, From: s.alice.address, To: s.bob.address, Amount: *dollars(2), Memo: common.Hash{2}}, blocked.Transfer)
	require.Equal(t, s.carol.address, blocked.Claimant)
	require.Equal(t, refused[0].Blocked, s.account(last, s.alice).Last.Blocked)
}
