package vault

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"math/big"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

const dollar = 1_000_000

var (
	// richKey is the first development account.
	richKey = crypto.ToECDSAUnsafe(common.FromHex("ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"))
	asset   = netfile.Asset{Symbol: "pathUSD", Address: netfile.Address(tempo.PathUSD), Decimals: tempo.Decimals}
)

// lab is a vault with two committees, whose only member certifies whatever a test needs. The client's account has 1,000
// units in the vault.
type lab struct {
	*Client
	t    *testing.T
	vote ed25519.PrivateKey
	last map[common.Address]*fastpay.Tx
	held map[fastpay.ID]*fastpay.QC
}

// onChain runs a test on the embedded chain, in virtual time. change may be nil.
func onChain(t *testing.T, change func(*devchain.Config), run func(t *testing.T, chain *devchain.Chain)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := devchain.DefaultConfig()
		cfg.Fork = devchain.T12
		if change != nil {
			change(&cfg)
		}
		chain, err := devchain.New(cfg)
		require.NoError(t, err)
		defer chain.Close()
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- chain.Run(ctx) }()
		defer func() { stop(); <-done }()
		run(t, chain)
	})
}

// inLab runs a test with a deployed vault.
func inLab(t *testing.T, version contract.Version, run func(l *lab)) {
	onChain(t, nil, func(t *testing.T, chain *devchain.Chain) {
		l := newLab(t, version, chain.Dial)
		l.open()
		run(l)
	})
}

// inBothLabs runs a test with each version of the contract.
func inBothLabs(t *testing.T, run func(l *lab)) {
	t.Parallel()
	t.Run("v1", func(t *testing.T) { inLab(t, contract.V1, run) })
	t.Run("v2", func(t *testing.T) { inLab(t, contract.V2, run) })
}

// newLab returns a lab whose vault is not deployed yet.
func newLab(t *testing.T, version contract.Version, dial func(tempo.Options) *tempo.Chain) *lab {
	l := &lab{t: t, vote: ed25519.NewKeyFromSeed(make([]byte, 32)), last: make(map[common.Address]*fastpay.Tx), held: make(map[fastpay.ID]*fastpay.QC)}
	plain := dial(tempo.Options{})
	defer plain.Close()
	chainID, err := plain.ChainID(t.Context())
	require.NoError(t, err)
	voter, err := fastpay.VaultKey(l.vote)
	require.NoError(t, err)
	members := []fastpay.Member{{Key: [32]byte(l.vote.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)}}
	owner, now := crypto.PubkeyToAddress(richKey.PublicKey), uint64(time.Now().Unix())
	address, newCommittee := crypto.CreateAddress(owner, 0), fastpay.NewVaultCommittee
	committee := func(i uint64) *fastpay.Committee {
		c, err := newCommittee(chainID, i+1, now+i*300, now+i*300+300, address, members)
		require.NoError(t, err)
		return c
	}
	if version == contract.V2 {
		newCommittee = fastpay.NewVaultCommitteeV2
		address = vaultlist.Address(committee(0), 600)
	}
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{committee(0), committee(1)}, Assets: []fastpay.Asset{{Address: tempo.PathUSD, MinAmount: *uint256.NewInt(1)}},
		MaxFees: []uint256.Int{*uint256.NewInt(40_000_000_000)}, MinSettle: 30, DefaultLife: 600, MaxLife: 600,
	})
	require.NoError(t, err)
	chain := dial(tempo.Options{Vault: address})
	t.Cleanup(chain.Close)
	network := &netfile.File{
		Name: "lab", Chain: netfile.Chain{Lane: netfile.VaultLane, BlockTimeSeconds: 5},
		Assets: []netfile.Asset{asset}, Fees: netfile.Fees{FeeToken: asset.Address},
	}
	l.Client = l.client(Config{Network: network, Rules: rules, Chain: chain}, richKey)
	return l
}

func (l *lab) client(cfg Config, key *ecdsa.PrivateKey) *Client {
	cfg.Account, cfg.Key = crypto.PubkeyToAddress(key.PublicKey), func() (*ecdsa.PrivateKey, error) { return key, nil }
	c, err := New(cfg)
	require.NoError(l.t, err)
	return c
}

// open deploys the vault, appoints the second committee and makes the first deposit.
func (l *lab) open() {
	ctx, committees := l.t.Context(), l.cfg.Rules.Committees()
	_, err := l.Deploy(ctx)
	require.NoError(l.t, err)
	voter, err := fastpay.VaultKey(l.vote)
	require.NoError(l.t, err)
	sig, err := crypto.Sign(crypto.Keccak256(crypto.Keccak256([]byte("allegro/v1/vault/successor")), committees[0].ID().Bytes(), committees[1].ID().Bytes()), voter)
	require.NoError(l.t, err)
	sig[32] |= sig[64] << 7
	votes := []contract.Vote{{Signer: new(big.Int), R: common.Hash(sig[:32]), Vs: common.Hash(sig[32:64])}}
	appoint := tx76.Call{To: &l.address, Input: contract.EncodeAppoint(vaultlist.CommitteeOf(committees[0]), vaultlist.CommitteeOf(committees[1]), votes)}
	_, err = l.transact(ctx, l.payer(), 2*depositGas, append(l.depositCalls(l.deposit()), appoint)...)
	require.NoError(l.t, err)
}

func (l *lab) deposit() Deposit {
	return Deposit{Owner: l.cfg.Account, Asset: asset, Amount: *uint256.NewInt(1_000)}
}

// newcomer returns the client of an account that has never sent a transaction and has some units outside.
func (l *lab) newcomer(units uint64) *Client {
	key, err := crypto.GenerateKey()
	require.NoError(l.t, err)
	c := l.client(l.cfg, key)
	_, err = l.transact(l.t.Context(), l.payer(), depositGas, tx76.Call{To: &tempo.PathUSD, Input: tempo.EncodeTransferWithMemo(c.cfg.Account, uint256.NewInt(units), common.Hash{})})
	require.NoError(l.t, err)
	return c
}

// pay certifies a payer's next payment, which is valid until its committee ends.
func (l *lab) pay(committee int, from *ecdsa.PrivateKey, to common.Address, units uint64, parents ...fastpay.ID) *fastpay.QC {
	c := l.cfg.Rules.Committees()[committee]
	env := fastpay.Envelope{
		ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: tempo.PathUSD, Sender: crypto.PubkeyToAddress(from.PublicKey),
		Recipient: to, Amount: *uint256.NewInt(units), ValidBefore: c.End(), Parents: parents,
	}
	env.Prev = env.Lane().Genesis()
	if last := l.last[env.Sender]; last != nil {
		env.Prev, env.Seq = last.ID(), last.Seq()+1
	}
	tx, err := l.cfg.Rules.SignTx(env, from)
	require.NoError(l.t, err)
	votes, err := fastpay.SignBatch(c, 0, []fastpay.ID{tx.ID()}, l.vote)
	require.NoError(l.t, err)
	l.last[env.Sender], l.held[tx.ID()] = tx, fastpay.NewQC(c, tx, []*fastpay.Certificate{votes.Certificate(0)})
	return l.held[tx.ID()]
}

// payroll certifies payments to n new accounts and returns the last one.
func (l *lab) payroll(n byte) (last *fastpay.QC) {
	for i := range n {
		last = l.pay(0, richKey, common.Address{1, i}, 1)
	}
	return last
}

func (l *lab) source(_ context.Context, id fastpay.ID) *fastpay.QC { return l.held[id] }

// settle settles payments with their closures. It returns the status or the reason of each, and the number of transactions.
func (l *lab) settle(c *Client, qcs ...*fastpay.QC) (results []string, transactions int) {
	s, err := c.Settle(l.t.Context(), qcs, l.source)
	require.NoError(l.t, err)
	return describe(s.Payments), len(s.Transactions)
}

// send settles exactly these payments, in this order.
func (l *lab) send(qcs ...*fastpay.QC) []string {
	b := l.newBatcher()
	require.NoError(l.t, b.send(l.t.Context(), qcs))
	results, err := b.results(l.t.Context(), qcs, nil)
	require.NoError(l.t, err)
	return describe(results)
}

func describe(results []Result) (texts []string) {
	for _, r := range results {
		if r.Status == Unsettled {
			texts = append(texts, r.Reason)
		} else {
			texts = append(texts, string(r.Status))
		}
	}
	return texts
}

func (l *lab) outside(c *Client) uint64 {
	balance, err := c.Outside(l.t.Context(), tempo.PathUSD, c.cfg.Account)
	require.NoError(l.t, err)
	return balance.Uint64()
}
