package client

import (
	"context"
	"crypto/ecdsa"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// unreported simulates validators that withhold the history of added accounts until reported is closed.
type unreported struct {
	noHistory
	reported chan struct{}
}

func (u unreported) AwaitAccount(ctx context.Context, _ common.Address) error {
	select {
	case <-u.reported:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// An added account waits for its history, while the first account keeps paying. Payments that it signed elsewhere
// earlier are tolerated, and later ones cause ErrRival.
func TestAddedAccountPaysOnceItsHistoryIsKnown(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	c := w.client(store)
	members := unreported{reported: make(chan struct{})}
	c.guard.source = members
	w.showBlock(c, 1, 1_000)
	added := crypto.PubkeyToAddress(w.account(1).PublicKey)
	order := w.order(5)
	order.From = added
	_, err := c.Pay(t.Context(), order)
	require.ErrorIs(t, err, ErrUnknownAccount)
	_, err = c.NewRequestTo(added, asset, *uint256.NewInt(1), "INV-1", 0)
	require.ErrorIs(t, err, ErrUnknownAccount)

	require.NoError(t, c.AddAccounts(w.account(1), w.account(0), w.account(1)))
	require.Equal(t, []common.Address{c.Address(), added}, c.Accounts())
	asked, err := c.NewRequestTo(added, asset, *uint256.NewInt(1), "INV-1", 0)
	require.NoError(t, err)
	require.Equal(t, added, asked.Payee)
	_, err = c.Pay(t.Context(), w.order(5))
	require.NoError(t, err)
	ended, end := context.WithCancel(t.Context())
	end()
	_, err = c.Pay(ended, order)
	require.ErrorIs(t, err, context.Canceled)

	before := w.incoming(1, 5, 1_500, 1)
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(before)) }))
	close(members.reported)
	id, twice, err := c.PayOnce(t.Context(), "withdrawal 7", order)
	require.NoError(t, err)
	require.False(t, twice)
	env := paid(t, c, id).Envelope()
	require.Equal(t, added, env.Sender)
	require.Equal(t, before.Tx().ID(), env.Prev)
	again, twice, err := c.PayOnce(t.Context(), "withdrawal 7", order)
	require.NoError(t, err)
	require.True(t, twice)
	require.Equal(t, id, again)
}

// The number of accounts is limited, because peers send updates for MaxAccounts at most.
func TestAccountsHaveABound(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	cfg := w.config(store)
	cfg.Accounts = make([]*ecdsa.PrivateKey, MaxAccounts)
	require.ErrorIs(t, cfg.Validate(), ErrTooManyAccounts)

	c := w.client(store)
	c.accounts.list = make([]common.Address, MaxAccounts)
	require.NoError(t, c.AddAccounts(w.account(0)), "a duplicate is skipped")
	require.ErrorIs(t, c.AddAccounts(w.account(1)), ErrTooManyAccounts)
	require.Error(t, c.checkAccount(crypto.PubkeyToAddress(w.account(1).PublicKey)))
}

// The suggested command names the blocked account, even if it is not the first.
func TestAccountPaysAgainAfterTheRemedy(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	c := w.client(store)
	require.NoError(t, c.AddAccounts(w.account(1)))
	require.NoError(t, c.guard.awaitHistoryOf(t.Context(), c.Accounts()[1]))
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.incoming(1, 5, 1_500, 1))) }))
	_, account, found := strings.Cut(c.accountHealth(health.OK).Remedy, "then run: allegro account resume ")
	require.True(t, found)
	require.NoError(t, c.Resume(common.HexToAddress(account)))
	require.Equal(t, health.OK, c.accountHealth(health.Down).Severity)
}
