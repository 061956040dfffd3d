package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"io"
	"math/big"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator/settlement"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"github.com/urfave/cli/v3"
	"golang.org/x/sync/errgroup"
)

// vaultLab is a vault that knows two committees, whose one member certifies whatever a test wants. The
// account that pays the fees has 1,000 units in it.
type vaultLab struct {
	*safe
	t    *testing.T
	vote ed25519.PrivateKey
	last map[common.Address]*fastpay.Tx
	held map[fastpay.ID]*fastpay.QC
}

// inVaultLab runs a test on the embedded chain, in virtual time.
func inVaultLab(t *testing.T, run func(l *vaultLab)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := devchain.DefaultConfig()
		cfg.Fork = devchain.T12
		chain, err := devchain.New(cfg)
		require.NoError(t, err)
		defer chain.Close()
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- chain.Run(ctx) }()
		defer func() { stop(); <-done }()

		run(newVaultLab(t, chain.Dial))
	})
}

func newVaultLab(t *testing.T, dial func(tempo.Options) *tempo.Chain) *vaultLab {
	key := testnet.FaucetHolder().Key
	s := &safe{
		cmd: &cli.Command{Writer: io.Discard, ErrWriter: io.Discard}, owner: crypto.PubkeyToAddress(key.PublicKey),
		payer: tempo.Payer{Key: key, FeeToken: tempo.PathUSD, MaxFee: *uint256.NewInt(2 * testnet.BaseFee)},
	}
	s.address = crypto.CreateAddress(s.owner, 0)
	s.chain = dial(tempo.Options{Vault: s.address})
	t.Cleanup(s.chain.Close)
	l := &vaultLab{s, t, ed25519.NewKeyFromSeed(make([]byte, 32)), make(map[common.Address]*fastpay.Tx), make(map[fastpay.ID]*fastpay.QC)}
	chainID, err := s.chain.ChainID(t.Context())
	require.NoError(t, err)
	l.open(chainID)
	return l
}

func (l *vaultLab) open(chainID uint64) {
	voter, err := fastpay.VaultKey(l.vote)
	require.NoError(l.t, err)
	members := []fastpay.Member{{Key: [32]byte(l.vote.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)}}
	var committees []*fastpay.Committee
	for i := range uint64(2) {
		start := uint64(time.Now().Unix()) + i*300
		c, err := fastpay.NewVaultCommittee(chainID, i+1, start, start+300, l.address, members)
		require.NoError(l.t, err)
		committees = append(committees, c)
	}
	l.rules, err = fastpay.NewRules(fastpay.Config{
		Committees: committees, Assets: []fastpay.Asset{{Address: tempo.PathUSD, MinAmount: *uint256.NewInt(1)}},
		MaxFees: []uint256.Int{l.payer.MaxFee}, MinSettle: 30, DefaultLife: 600, MaxLife: 600,
	})
	require.NoError(l.t, err)
	first, second := settlement.CommitteeOf(committees[0]), settlement.CommitteeOf(committees[1])
	_, err = l.transact(l.t.Context(), 29_000_000, tx76.Call{Input: vault.EncodeCreation(first, 600)})
	require.NoError(l.t, err)
	sig, err := crypto.Sign(crypto.Keccak256(crypto.Keccak256([]byte("allegro/v1/vault/successor")), committees[0].ID().Bytes(), committees[1].ID().Bytes()), voter)
	require.NoError(l.t, err)
	sig[32] |= sig[64] << 7
	appoint := vault.EncodeAppoint(first, second, []vault.Vote{{Signer: new(big.Int), R: common.Hash(sig[:32]), Vs: common.Hash(sig[32:64])}})
	_, err = l.transact(l.t.Context(), 2*depositGas, append(l.deposit().calls(l.address), tx76.Call{To: &l.address, Input: appoint})...)
	require.NoError(l.t, err)
}

func (l *vaultLab) deposit() deposit {
	return deposit{owner: l.owner, asset: netfile.Asset{Address: netfile.Address(tempo.PathUSD)}, amount: *uint256.NewInt(1_000)}
}

// pay certifies a payer's next payment, which lives as long as its committee.
func (l *vaultLab) pay(committee int, from *ecdsa.PrivateKey, to common.Address, units uint64, parents ...fastpay.ID) *fastpay.QC {
	c := l.rules.Committees()[committee]
	env := fastpay.Envelope{
		ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: tempo.PathUSD, Sender: crypto.PubkeyToAddress(from.PublicKey),
		Recipient: to, Amount: *uint256.NewInt(units), ValidBefore: c.End(), Parents: parents,
	}
	env.Prev = env.Lane().Genesis()
	if last := l.last[env.Sender]; last != nil {
		env.Prev, env.Seq = last.ID(), last.Seq()+1
	}
	tx, err := l.rules.SignTx(env, from)
	require.NoError(l.t, err)
	votes, err := fastpay.SignBatch(c, 0, []fastpay.ID{tx.ID()}, l.vote)
	require.NoError(l.t, err)
	l.last[env.Sender], l.held[tx.ID()] = tx, fastpay.NewQC(c, tx, []*fastpay.Certificate{votes.Certificate(0)})
	return l.held[tx.ID()]
}

// closure is what the vault has yet to execute for a payment.
func (l *vaultLab) closure(qc *fastpay.QC) []*fastpay.QC {
	order, err := closure{
		held:    func(id fastpay.ID) *fastpay.QC { return l.held[id] },
		account: func(of fastpay.Lane) (vault.Account, error) { return l.account(l.t.Context(), of.Asset, of.Sender) },
	}.of([]*fastpay.QC{qc})
	require.NoError(l.t, err)
	return order
}

// send settles payments, and returns what is told of each and how many transactions that took.
func (l *vaultLab) send(qcs ...*fastpay.QC) (told []string, transactions int) {
	run := settling{safe: l.safe, refused: make(map[fastpay.ID]vault.Result)}
	require.NoError(l.t, run.send(l.t.Context(), qcs))
	payments, err := run.results(l.t.Context(), qcs)
	require.NoError(l.t, err)
	for _, p := range payments {
		if p.Result == notSettled {
			p.Result = p.Reason
		}
		told = append(told, p.Result)
	}
	return told, len(run.sent)
}

func TestVaultSettleSplitsBySizeAndCommittee(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		for i := range byte(120) { // the gas of so many new payees does not fit a block
			l.pay(0, l.payer.Key, common.Address{1, i}, 1)
		}
		told, transactions := l.send(l.closure(l.pay(1, l.payer.Key, common.Address{2}, 1))...)
		require.Equal(l.t, slices.Repeat([]string{settledNow}, 121), told)
		require.Equal(l.t, 3, transactions)
	})
}

func TestVaultSettleTellsWhatTheChainDid(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		to := common.Address{1}
		rival := l.pay(0, l.payer.Key, to, 2)
		clear(l.last)
		first, second, late := l.pay(0, l.payer.Key, to, 1), l.pay(1, l.payer.Key, to, 1), l.pay(0, l.payer.Key, to, 1)
		l.send(first)
		time.Sleep(300 * time.Second)
		told, _ := l.send(rival, first, second, late)
		require.Equal(l.t, []string{"another payment of the payer has taken its slot", settledAlready, settledNow, refusedByVault(vault.Expired)}, told)
	})
}

// A payment that was executed before its parent leaves the one above it in need of that parent.
func TestVaultSettleFindsWhatAnExecutedPaymentCites(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		key, err := crypto.ToECDSA(crypto.Keccak256([]byte("bob")))
		require.NoError(l.t, err)
		bob := crypto.PubkeyToAddress(key.PublicKey)
		funds, parent := l.pay(0, l.payer.Key, bob, 10), l.pay(0, l.payer.Key, bob, 10)
		early, above := l.pay(0, key, common.Address{1}, 10, parent.Tx().ID()), l.pay(0, key, common.Address{2}, 10)
		l.send(funds, early)
		told, _ := l.send(l.closure(above)...)
		require.Equal(l.t, []string{settledNow, settledNow}, told)
	})
}

func TestVaultSettleRaisesItsTip(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		l.payer.MaxFee.Clear() // the usual tip alone is below the base fee
		told, _ := l.send(l.pay(0, l.payer.Key, common.Address{1}, 1))
		require.Equal(l.t, []string{settledNow}, told)
		require.NotZero(l.t, l.payer.Raised)
	})
}

func TestVaultSponsorPaysForNothingElse(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		d := l.deposit()
		l.file = &netfile.File{Assets: []netfile.Asset{d.asset}}
		l.file.Chain.Vault = netfile.Address(l.address)
		l.owner = common.Address{9} // the sponsor
		l.budget = new(uint256.Int) // what passes all other checks is refused for its fee
		const other, form = "something else than a deposit or an exit", "not made for a sponsor"
		for name, c := range map[string]struct {
			change func(*tempo.Unpaid)
			says   string
		}{
			"as written":     {func(*tempo.Unpaid) {}, "--at-most leaves"},
			"a further call": {func(u *tempo.Unpaid) { u.Calls = append(u.Calls, u.Calls[1]) }, other},
			"another vault":  {func(u *tempo.Unpaid) { u.Calls = d.calls(common.Address{1}) }, other},
			"a creation":     {func(u *tempo.Unpaid) { u.Calls[0].To = nil }, other},
			"more approved":  {func(u *tempo.Unpaid) { u.Calls[0].Input = tempo.EncodeApprove(l.address, uint256.NewInt(1_001)) }, other},
			"another's exit": {func(u *tempo.Unpaid) { u.Calls = vaultExit{owner: common.Address{1}, asset: d.asset}.calls(l.address) }, "only its owner"},
			"an access list": {func(u *tempo.Unpaid) { u.AccessList = make([]tx76.AccessTuple, 1) }, form},
			"another key":    {func(u *tempo.Unpaid) { u.NonceKey.SetOne() }, form},
			"another chain":  {func(u *tempo.Unpaid) { u.ChainID++ }, "is for chain"},
			"too little gas": {func(u *tempo.Unpaid) { u.Gas-- }, "too little gas"},
			"expired":        {func(u *tempo.Unpaid) { u.ValidBefore = 1 }, "has expired"},
		} {
			u, err := l.chain.SignForSponsor(l.t.Context(), l.payer, depositGas, d.calls(l.address)...)
			require.NoError(l.t, err)
			c.change(u)
			u.Signature, err = tx76.SignSecp256k1(u.SignHash(), l.payer.Key)
			require.NoError(l.t, err)
			require.ErrorContains(l.t, l.sponsor(l.t.Context(), u.Encode(), false), c.says, name)
		}
	})
}

// Two commands can see the same block, and ask for the same.
func TestVaultEqualDepositsAreTwo(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		var both errgroup.Group
		for range 2 {
			both.Go(func() error { return l.carryOut(l.t.Context(), l.deposit(), false) })
		}
		require.NoError(l.t, both.Wait())
		account, err := l.account(l.t.Context(), tempo.PathUSD, l.owner)
		require.NoError(l.t, err)
		require.EqualValues(l.t, 3_000, account.Balance.Int64())
	})
}

func TestVaultSignsForNoOtherChain(t *testing.T) {
	inVaultLab(t, func(l *vaultLab) {
		cfg := devchain.DefaultConfig()
		cfg.ChainID++
		other, err := devchain.New(cfg)
		require.NoError(l.t, err)
		defer other.Close()
		l.chain = other.Dial(tempo.Options{})
		defer l.chain.Close()
		_, err = l.transact(l.t.Context(), 29_000_000, tx76.Call{})
		require.ErrorContains(l.t, err, "the home's node is on chain")
	})
}
