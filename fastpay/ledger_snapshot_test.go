package fastpay

import (
	"errors"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

func TestAdvanceKeepsAccountsWithoutLogs(t *testing.T) {
	s := NewSnapshot(Block{Number: 7})
	kept, touched := Lane{testChainID, usd, account(0)}, Lane{testChainID, usd, account(1)}
	s.SetAccount(kept, Account{Balance: *uint256.NewInt(5)})
	s.SetAccount(touched, Account{Balance: *uint256.NewInt(6)})
	transfer := Transfer{usd, account(0), account(1)}
	s.SetPolicy(transfer, nil)
	forbidden := Transfer{usd, account(1), account(0)}
	s.SetPolicy(forbidden, errors.New("on the issuer's list"))

	next := s.Advance(Block{Number: 8}, []common.Address{account(1), account(2)}, false)
	equal(t, "block", next.Block().Number, 8)
	equal(t, "accounts", next.Len(), 1)
	if a, ok := next.Account(kept.ID()); !ok || a.Balance.Uint64() != 5 {
		t.Error("an account that no log touched is lost")
	}
	if _, ok := next.Account(touched.ID()); ok {
		t.Error("a touched account is kept")
	}
	if _, ok := next.policies[transfer]; !ok {
		t.Error("a transfer that may be made is asked for again")
	}
	if _, ok := next.policies[forbidden]; !ok {
		t.Error("a refusal is asked for again although no policy has changed")
	}
	changed := next.Advance(Block{Number: 9}, nil, true)
	equal(t, "policies after a change", len(changed.policies), 0)
	equal(t, "accounts after a change of policies", changed.Len(), 1)
	equal(t, "accounts of the earlier snapshot", s.Len(), 0)
}

func TestNeedErrorNamesTheMissingData(t *testing.T) {
	err := &NeedError{
		Lanes:     []Lane{{testChainID, usd, account(0)}},
		Transfers: []Transfer{{eur, account(1), account(2)}},
	}
	for _, want := range []string{account(0).Hex(), usd.Hex(), account(1).Hex(), account(2).Hex(), eur.Hex()} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not name %s", err, want)
		}
	}
}

// Over any regular history, Follow keeps a snapshot equal to the chain without further reads.
func TestFollowMatchesTheChain(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 50, 50, 50)
	snap := m.snapshot(0)
	for i := range 3 {
		noError(t, m.fill(snap, &NeedError{Lanes: []Lane{m.lane(i)}}))
	}
	var last [3]*Tx
	for block := range uint64(12) {
		from, to := int(block)%3, int(block+1)%3
		var changes []change
		if last[from] != nil {
			changes = append(changes, on(last[from]))
		}
		tx := n.pay(t, from, to, 3+block, changes...)
		last[from] = tx
		noError(t, m.mine(5, includes(tx)))
		state := m.states[block+1]
		step := tx76.Progress{Touched: []common.Address{account(from), account(to)}, Outcomes: state.outcomes}
		step.Balances = []tx76.BalanceChange{{Account: account(from), Token: usd, Out: tx.Amount()}, {Account: account(to), Token: usd, In: tx.Amount()}}
		snap = snap.Follow(n.Rules, state.block, step)
		for i := range 3 {
			want, err := m.account(m.lane(i), block+1)
			noError(t, err)
			have, held := snap.Account(m.lane(i).ID())
			equal(t, "held", held, true)
			equal(t, "account", have, want)
		}
	}
	// A lane is read again if the update contradicts it or has no details for it.
	odd := tx76.Progress{Touched: []common.Address{account(0), account(1)}, Outcomes: []tx76.Outcome{{Sender: account(0), NonceKey: m.lane(0).NonceKey(n.c), Nonce: 99}}}
	snap = snap.Follow(n.Rules, Block{Number: 99}, odd)
	equal(t, "lanes left", snap.Len(), 1)
	much := tx76.Progress{Touched: []common.Address{account(2)}, Balances: []tx76.BalanceChange{{Account: account(2), Token: usd, Out: *uint256.NewInt(1_000)}}}
	equal(t, "lanes left", snap.Follow(n.Rules, Block{Number: 100}, much).Len(), 0)
}

// A lane is dropped if a step does not cover its account, even if the step does not mention it.
func TestFollowDropsLanesThatAStepDoesNotCover(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 50, 50)
	snap := m.snapshot(0)
	for i := range 2 {
		noError(t, m.fill(snap, &NeedError{Lanes: []Lane{m.lane(i)}}))
	}
	snap = snap.Follow(n.Rules, Block{Number: 1}, tx76.Progress{Followed: tx76.NewAccounts(account(1))})
	equal(t, "lanes", snap.Len(), 1)
	_, held := snap.Account(m.lane(1).ID())
	equal(t, "the account that the step covers", held, true)
}
