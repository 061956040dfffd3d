//go:build e2e

package onchain_test

import (
	"crypto/ecdsa"
	"fmt"
	"math/big"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// maxLife is both the longest lifetime of a payment in a vault and the exit delay. Wallets use almost all of it. Half
// of it is more than any machine needs for one step of a test.
const maxLife = 10 * time.Minute

// vaultNetwork is a network whose clients keep their money in a vault.
type vaultNetwork struct {
	*network
	eth   *ethclient.Client
	payer *ecdsa.PrivateKey // a stranger who pays the fees of the test's transactions
	sent  uint64            // number of the test's transactions
	tip   uint64            // their tip, in attodollars per gas
	fees  common.Address    // their fee token

	signers map[string]validator.VaultSigner // the validators' signers, by name
}

// inVault starts a network with a vault on anvil.
func inVault(t *testing.T, change func(*testnet.Config)) *vaultNetwork {
	t.Helper()
	return inVaultOn(t, t4, change)
}

// inEachVersion runs a test on a network of each version of the contract.
func inEachVersion(t *testing.T, run func(t *testing.T, s *vaultNetwork)) {
	for _, version := range []vault.Version{vault.V1, vault.V2} {
		t.Run(fmt.Sprintf("version %d", version), func(t *testing.T) {
			t.Parallel()
			run(t, inVault(t, func(cfg *testnet.Config) { cfg.VaultVersion = version }))
		})
	}
}

// inVaultOn is inVault on another chain.
func inVaultOn(t *testing.T, on chain, change func(*testnet.Config)) *vaultNetwork {
	t.Helper()
	signers := make(map[string]validator.VaultSigner)
	n := start(t, on, func(cfg *testnet.Config) {
		cfg.Lane = netfile.VaultLane
		edit := cfg.EditValidator
		cfg.EditValidator = func(name string, c *validator.Config) {
			edit(name, c)
			signers[name] = c.Signer.(validator.VaultSigner)
		}
		file := cfg.EditFile
		cfg.EditFile = func(f *netfile.File) {
			file(f)
			testnet.SetMaxLife(f, maxLife)
			f.Limits.DefaultLifeSeconds = f.Limits.MaxLifeSeconds
		}
		if change != nil {
			change(cfg)
		}
	})
	eth, err := ethclient.DialContext(n.ctx, n.url)
	require.NoError(t, err)
	t.Cleanup(eth.Close)
	return &vaultNetwork{network: n, eth: eth, payer: n.stranger(), fees: testnet.FeeToken, signers: signers}
}

// send sends calls from an account, sponsored by the payer. Each transaction has its own nonce key, so that none waits
// for another.
func (s *vaultNetwork) send(from *ecdsa.PrivateKey, gas uint64, calls ...tx76.Call) common.Hash {
	s.t.Helper()
	s.sent++
	tx := &tx76.Transaction{
		ChainID: s.Committee().ChainID(), MaxFeePerGas: uint256.Int(s.File().Fees.MaxFeePerGas[0]), Gas: gas, Calls: calls,
		NonceKey: *uint256.NewInt(1_000 + s.sent), FeeToken: &s.fees, Sponsored: from != s.payer,
	}
	tx.MaxPriorityFeePerGas.SetUint64(s.tip)
	tx.MaxFeePerGas.AddUint64(&tx.MaxFeePerGas, s.tip)
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from)
	require.NoError(s.t, err)
	if tx.Sponsored {
		require.NoError(s.t, tx.SignSponsor(crypto.PubkeyToAddress(from.PublicKey), s.payer))
	}
	hash, err := s.chain.Send(s.ctx, tx.Encode())
	require.NoError(s.t, err)
	return hash
}

// succeeded waits until a block includes a transaction, and reports whether it succeeded.
func (s *vaultNetwork) succeeded(hash common.Hash) bool {
	s.t.Helper()
	return s.receipt(hash).Status == types.ReceiptStatusSuccessful
}

// receipt waits for a transaction's receipt.
func (s *vaultNetwork) receipt(hash common.Hash) (receipt *types.Receipt) {
	s.t.Helper()
	s.until("a receipt", func() (found bool) {
		var err error
		receipt, err = s.eth.TransactionReceipt(s.ctx, hash)
		return err == nil
	})
	return receipt
}

// version returns the version of the network's contract.
func (s *vaultNetwork) version() vault.Version { return vaultlist.VersionOf(s.Committee()) }

// requestExit and completeExit send the two calls of a client's exit.
func (s *vaultNetwork) requestExit(name string) common.Hash {
	s.t.Helper()
	return s.send(s.accounts[name], 2_000_000, tx76.Call{To: &s.vault, Input: s.version().EncodeRequestExit(testnet.Asset, s.address(name))})
}

func (s *vaultNetwork) completeExit(name string) common.Hash {
	s.t.Helper()
	return s.send(s.accounts[name], 2_000_000, tx76.Call{To: &s.vault, Input: s.version().EncodeCompleteExit(testnet.Asset, s.address(name))})
}

// envelope returns a client's first payment, with the given parents and the longest lifetime that validators allow.
func (s *vaultNetwork) envelope(from, to string, dollars uint64, parents ...fastpay.ID) fastpay.Envelope {
	env := fastpay.Envelope{
		ChainID: s.Committee().ChainID(), CommitteeID: s.Committee().ID(), Asset: testnet.Asset, Sender: s.address(from), Recipient: s.address(to),
		Amount: *uint256.NewInt(dollars * testnet.Dollar), Parents: parents, ValidBefore: s.final().Time + uint64(maxLife/time.Second),
	}
	env.Prev = env.Lane().Genesis()
	return env
}

// final returns the latest block that is final for every validator.
func (s *vaultNetwork) final() (final fastpay.Block) {
	for i, p := range s.validators() {
		p.Replica.Read(func(b *fastpay.Board) {
			if at := b.Finalized(); i == 0 || at.Number < final.Number {
				final = at
			}
		})
	}
	return final
}

// collude makes all validators vote for a client's payment regardless of their rules, settles it, and returns the
// contract's result.
func (s *vaultNetwork) collude(name string, env fastpay.Envelope) vault.Result {
	s.t.Helper()
	signature, err := tx76.SignSecp256k1(s.Committee().TxID(&env), s.accounts[name])
	require.NoError(s.t, err)
	return s.colludeFor(env, signature)
}

// colludeFor is collude for a payment with any signature.
func (s *vaultNetwork) colludeFor(env fastpay.Envelope, signature []byte) vault.Result {
	s.t.Helper()
	c := s.Committee()
	id := c.TxID(&env)
	payment := vault.Payment{
		Asset: env.Asset, From: env.Sender, Seq: env.Seq, To: env.Recipient, Amount: env.Amount.ToBig(), Fee: env.Fee.ToBig(), Payout: env.Payout,
		ValidBefore: env.ValidBefore, Context: env.VaultContext(), Signature: signature,
	}
	var votes []vault.Vote
	for i := range c.Len() {
		vote, err := s.signers[s.File().MemberName(c.ID(), i)].SignList(s.ctx, c, []fastpay.ID{id})
		require.NoError(s.t, err)
		votes = append(votes, vault.Vote{Signer: big.NewInt(int64(i)), R: common.Hash(vote[:32]), Vs: common.Hash(vote[32:])})
	}
	input := s.version().EncodeSettle(vaultlist.CommitteeOf(c), []vault.Payment{payment}, votes, nil)
	results := s.results(input)
	require.Len(s.t, results, 1)
	require.True(s.t, s.succeeded(s.send(s.payer, 3_000_000, tx76.Call{To: &s.vault, Input: input})))
	return results[0]
}

// results simulates a call of settle and returns its results.
func (s *vaultNetwork) results(input []byte) []vault.Result {
	s.t.Helper()
	answer, err := s.eth.CallContract(s.ctx, ethereum.CallMsg{To: &s.vault, Data: input}, nil)
	require.NoError(s.t, err)
	results, err := vault.DecodeSettle(answer)
	require.NoError(s.t, err)
	return results
}

// list returns a settlement batch of certified payments, with the votes of the QCs that a client holds or fetches.
func (s *vaultNetwork) list(holder string, ids ...fastpay.ID) *vaultlist.List {
	s.t.Helper()
	list := new(vaultlist.List)
	for _, id := range ids {
		_, err := s.Peer(holder).Client.Wait(s.ctx, id, fastpay.StageCertified)
		require.NoError(s.t, err)
		qc, err := s.Peer(holder).Client.QC(id)
		require.NoError(s.t, err)
		require.True(s.t, list.Add(qc, true))
	}
	return list
}

// settle makes an account submit a settlement batch.
func (s *vaultNetwork) settle(by *ecdsa.PrivateKey, list *vaultlist.List) common.Hash {
	s.t.Helper()
	return s.send(by, list.Gas(), tx76.Call{To: &s.vault, Input: list.Input()})
}

// backing returns the backing of a vault at the latest block.
func (s *vaultNetwork) backing(of common.Address) tempo.Backing {
	s.t.Helper()
	chain, err := tempo.Dial(s.ctx, s.url, tempo.Options{Vault: of})
	require.NoError(s.t, err)
	defer chain.Close()
	head, err := chain.Header(s.ctx, tempo.Latest)
	require.NoError(s.t, err)
	backing, err := chain.Backing(s.ctx, head, testnet.Asset)
	require.NoError(s.t, err)
	return backing
}

// waitDecided waits until every peer bases its decisions on the chain's current state. A Board can receive a final
// block slightly before the deciding components do, so it waits for one more block.
func (s *vaultNetwork) waitDecided() {
	s.t.Helper()
	s.waitFinal()
	var seen uint64
	for _, p := range s.Peers {
		p.Replica.Read(func(b *fastpay.Board) { seen = max(seen, b.Finalized().Number) })
	}
	for _, p := range s.Peers {
		s.wait(p, "the next final block", func(b *fastpay.Board) bool { return b.Finalized().Number > seen })
	}
}

// outside checks the clients' balances outside the vault, in dollars.
func (s *vaultNetwork) outside(want map[string]uint64) {
	s.t.Helper()
	head, err := s.chain.Header(s.ctx, tempo.Latest)
	require.NoError(s.t, err)
	for name, dollars := range want {
		held, err := s.chain.BalanceAt(s.ctx, head.Number, head.Hash, testnet.Asset, s.address(name))
		require.NoError(s.t, err)
		require.Equal(s.t, dollars*testnet.Dollar, held.Uint64(), "balance of %s outside the vault", name)
	}
}

// TestVaultScene plays the demo scene in a vault: Alice pays Bob, who immediately pays Carol from that money.
func TestVaultScene(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	res, err := s.Play(s.ctx, func(testnet.Event) {})
	require.NoError(t, err)
	require.NotEqual(t, testnet.Failed, res.Verdict, res.Reason) // a slow machine may see a block first
	for _, hop := range res.Hops {
		evidence := s.waitStage(hop.ID, fastpay.StageFinalized)
		require.Equal(t, fastpay.CauseSettled, evidence.Cause)
		require.Equal(t, hop.ChainTx, evidence.ChainTx)
	}
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
	s.outside(map[string]uint64{"alice": 0, "bob": 0, "carol": 0})
}

// Before the validators submit anything, Alice tries everything that a payer can do to take a payment back. Bob, and
// Carol whom he paid from it, still get the money.
func TestVaultPayerCannotTakeItBack(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true) // the validators' batches do not reach the chain yet
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)

	away := s.foreign(s.payer, "alice", *uint256.NewInt(77), common.HexToAddress("0xacc"), 10)
	require.False(t, s.succeeded(away), "she has nothing outside")

	require.True(t, s.succeeded(s.requestExit("alice")), "anybody may ask for an exit")
	require.False(t, s.succeeded(s.completeExit("alice")), "but not have it before the certificates have ended")

	require.True(t, s.succeeded(s.settle(s.payer, s.list("carol", t2))), "the child alone")
	s.balances(map[string]uint64{"alice": 15, "bob": 5, "carol": 5}) // it was skipped, and its slot is still free

	other := s.tx(t1).Envelope()
	other.Recipient = s.address("carol")
	second := s.sign("alice", other)
	s.requireRefused(fastpay.Equivocation, second)
	forged := s.list("bob", t1)
	forged.Payments[0] = vaultlist.PaymentOf(second)
	require.False(t, s.succeeded(s.settle(s.payer, forged)), "the votes are for another payment")
	forged.Proofs = nil
	require.True(t, s.succeeded(s.settle(s.payer, forged)), "a list without votes")
	s.balances(map[string]uint64{"alice": 15, "bob": 5, "carol": 5}) // it moved no money

	s.swallow(false)
	s.waitStage(t1, fastpay.StageFinalized)
	s.waitStage(t2, fastpay.StageFinalized)
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}
