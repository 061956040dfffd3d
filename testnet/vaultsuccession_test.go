//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// changing is a vault network with a running validator, Nora, who is not a member yet.
type changing struct {
	*virtual
	nora    netfile.Member
	proofs  map[netfile.Key][]byte
	refuses atomic.Bool // the validators' nodes refuse calls of the vault
}

// vaultRefusingNode refuses transactions that mention the vault while refuses is set.
type vaultRefusingNode struct {
	*tempo.Chain
	vault   common.Address
	refuses *atomic.Bool
}

func (n vaultRefusingNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	if n.refuses.Load() && bytes.Contains(raw, n.vault[:]) {
		return common.Hash{}, tempo.ErrRefused
	}
	return n.Chain.Send(ctx, raw)
}

// startChanging starts such a network. Nora uses the sponsor of Dave, whom she will replace.
func startChanging(t *testing.T, ctx context.Context, seed uint64, members int) *changing {
	t.Helper()
	v, key := new(changing), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	v.virtual = startVirtual(t, seed, func(cfg *testnet.Config) {
		quickEpochs(cfg)
		inVault(cfg)
		cfg.Validators = members
		cfg.EditValidator = func(name string, c *validator.Config) {
			c.Chain = vaultRefusingNode{c.Chain.(*tempo.Chain), c.Rules.Committees()[0].Vault(), &v.refuses}
			if name == "nora" {
				c.Signer, c.Settlement.Sponsor = validator.NewKeySigner(key), v.sponsors["dave"]
			}
		}
	})
	require.NoError(t, v.Add(ctx, "nora", p2p.RoleValidator))
	require.NoError(t, v.WaitReady(ctx))
	voter, err := testnet.VaultMember(key)
	require.NoError(t, err)
	v.nora = netfile.Member{
		Name: "nora", Key: netfile.Key(key.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: voter,
		Sponsor: netfile.Address(crypto.PubkeyToAddress(v.sponsors["dave"].PublicKey)), Addresses: p2p.ForPeers(v.Peer("nora").Node.Addrs()),
	}
	v.proofs = map[netfile.Key][]byte{v.nora.Key: netfile.SignSeat(v.File().Chain.ID, v.nora, key)}
	return v
}

// choose makes operators choose a committee in which Nora replaces Dave.
func (v *changing) choose(t *testing.T, ctx context.Context, by ...*testnet.Peer) *fastpay.Committee {
	t.Helper()
	p := v.propose(t, by[0].Name, uint64(time.Now().Unix())+45, func(members []netfile.Member) []netfile.Member {
		return append(slices.DeleteFunc(slices.Clone(members), func(m netfile.Member) bool { return m.Sponsor == v.nora.Sponsor }), v.nora)
	}, v.proofs)
	v.approve(t, ctx, p, by)
	return p.Committee()
}

// settled requires that a committee has certified Alice's last payment to Bob, and that the vault has moved the given
// cents from her to him.
func (v *changing) settled(t *testing.T, ctx context.Context, last fastpay.ID, by *fastpay.Committee, cents uint64) {
	t.Helper()
	bob := v.Peer("bob")
	qc, err := bob.Client.QC(last)
	require.NoError(t, err)
	require.Equal(t, by.ID(), qc.Committee().ID())
	requireStage(t, ctx, bob, last, fastpay.StageFinalized)
	for name, want := range map[string]uint64{"alice": 1500 - cents, "bob": 500 + cents} {
		have, _, err := bob.Balance(ctx, v.Peer(name).Client.Address())
		require.NoError(t, err)
		require.Equal(t, want*testnet.Dollar/100, have.Uint64(), name)
	}
}

// A member of a vault's committee is replaced. Nothing is restarted, and every payment is settled.
func TestAnotherCommitteeTakesOverAVaultWhilePeoplePay(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startChanging(t, ctx, 75, 4)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		next := v.choose(t, ctx, v.validators()[:3]...)
		var cents uint64
		for ; time.Now().Unix() < int64(next.Start())+10; cents++ {
			began := time.Now()
			payCents(t, ctx, alice, bob, 1)
			require.Less(t, time.Since(began), 20*time.Second)
			time.Sleep(time.Second)
		}
		v.crash(t, "dave")
		v.crash(t, "edgar") // the quorum needs Nora now
		v.settled(t, ctx, payCents(t, ctx, alice, bob, 1), next, cents+1)
	})
}

// Two committees become active while no call reaches the vault, and neither votes. Then only a validator that was not
// in the first committee remains. After a restart it registers both committees.
func TestASuccessorWaitsUntilTheVaultHasAppointedIt(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startChanging(t, ctx, 76, 1)
		defer v.close(t)
		v.refuses.Store(true)
		const remedy = "check that at least one validator has fee tokens in its sponsor's account and a chain node that accepts transactions"
		v.choose(t, ctx, v.Peer("dave"))
		awaitRemedy(t, ctx, v.Peer("nora"), "signing", "wait a few blocks")
		awaitRemedy(t, ctx, v.Peer("nora"), "signing", remedy)
		v.crash(t, "dave")
		third := v.choose(t, ctx, v.Peer("nora"))
		awaitRemedy(t, ctx, v.Peer("nora"), "signing", "wait a few blocks")
		for _, name := range []string{"nora", "alice"} {
			v.restart(t, name, v.crash(t, name))
		}
		nora, alice, bob := v.Peer("nora"), v.Peer("alice"), v.Peer("bob")
		awaitRemedy(t, ctx, nora, "signing", remedy)
		_, reason := nora.Validator.MaySign(third.ID())
		require.ErrorContains(t, reason, "the registration of this committee in the vault is not final yet")
		id, err := alice.Client.Pay(ctx, orderOf(bob, 1))
		require.NoError(t, err)
		waitBlocks(t, ctx, nora, 2)
		nora.Replica.Read(func(b *fastpay.Board) {
			_, held := b.Tx(id)
			require.True(t, held)
			require.False(t, b.Voted(id, 0))
		})

		v.refuses.Store(false)
		awaitRemedy(t, ctx, nora, "signing", "")
		requireStage(t, ctx, bob, id, fastpay.StageCertified)
		v.settled(t, ctx, id, third, 1)
	})
}
