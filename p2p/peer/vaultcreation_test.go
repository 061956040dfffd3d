package peer_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"io"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/core/vm/program"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

const (
	vaultMaxLife   = 43_200
	retainedBlocks = 32
)

// deployment is an embedded chain on which an account is about to create a network's vault.
type deployment struct {
	t       *testing.T
	chain   *devchain.Chain
	node    *tempo.Chain
	key     *ecdsa.PrivateKey
	creator common.Address
	nonce   uint64
}

func newDeployment(t *testing.T) *deployment {
	d := &deployment{t: t, key: crypto.ToECDSAUnsafe(crypto.Keccak256([]byte("creator")))}
	d.creator = crypto.PubkeyToAddress(d.key.PublicKey)
	cfg := devchain.DefaultConfig()
	cfg.Fork, cfg.Manual, cfg.RetainBlocks = devchain.T12, true, retainedBlocks
	cfg.Alloc = map[common.Address]map[common.Address]*uint256.Int{tempo.PathUSD: {d.creator: uint256.NewInt(1 << 40)}}
	var err error
	d.chain, err = devchain.New(cfg)
	require.NoError(t, err)
	d.node = d.chain.Dial(tempo.Options{})
	t.Cleanup(func() {
		d.node.Close()
		require.NoError(t, d.chain.Close())
	})
	d.mine(3)
	return d
}

func (d *deployment) mine(blocks int) {
	for range blocks {
		_, err := d.chain.Mine()
		require.NoError(d.t, err)
	}
}

// send executes calls of the creator, and adds some blocks.
func (d *deployment) send(calls ...tx76.Call) {
	tx := &tx76.Transaction{
		ChainID: devchain.DefaultConfig().ChainID, Gas: 25_000_000, MaxFeePerGas: *uint256.NewInt(devchain.MaxBaseFee),
		FeeToken: &tempo.PathUSD, Nonce: d.nonce, Calls: calls,
	}
	d.nonce++
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), d.key)
	require.NoError(d.t, err)
	_, err = d.node.Send(d.t.Context(), tx.Encode())
	require.NoError(d.t, err)
	d.mine(5)
}

// committee returns a committee of one validator for a vault.
func (d *deployment) committee(version vault.Version, address common.Address) *fastpay.Committee {
	vote := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	voter, err := fastpay.VaultKey(vote)
	require.NoError(d.t, err)
	build := map[vault.Version]func(uint64, uint64, uint64, uint64, common.Address, []fastpay.Member) (*fastpay.Committee, error){
		vault.V1: fastpay.NewVaultCommittee, vault.V2: fastpay.NewVaultCommitteeV2,
	}[version]
	c, err := build(devchain.DefaultConfig().ChainID, 1, 0, 1<<40, address,
		[]fastpay.Member{{Key: [32]byte(vote.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)}})
	require.NoError(d.t, err)
	return c
}

// create sends the genuine creation of a vault, and returns the first committee.
func (d *deployment) create(version vault.Version, delay uint64) *fastpay.Committee {
	c := d.committee(version, crypto.CreateAddress(d.creator, 0))
	if version == vault.V2 {
		c = d.committee(version, vaultlist.Address(c, delay))
	}
	to, input, _ := vaultlist.Creation(c, delay)
	d.send(tx76.Call{To: to, Input: input})
	return c
}

// forgery returns creation code that leaves a vault's runtime code, delay and committee, and a balance for the creator
// whose exit is due. With logs it also emits the constructor's event.
func (d *deployment) forgery(c *fastpay.Committee, logs bool) []byte {
	other := newDeployment(d.t)
	client := other.chain.Client()
	defer client.Close()
	var code hexutil.Bytes
	require.NoError(d.t, client.Call(&code, "eth_getCode", other.create(vaultlist.VersionOf(c), vaultMaxLife).Vault(), "latest"))

	word := func(b ...byte) []byte { return common.LeftPadBytes(b, 32) }
	account := new(big.Int).SetBit(big.NewInt(1_000_000_000), 192, 1)
	p := program.New().
		Sstore(0, vaultMaxLife).
		Sstore(crypto.Keccak256(c.ID().Bytes(), word(3)), c.End()).
		Sstore(crypto.Keccak256(word(d.creator[:]...), crypto.Keccak256(word(tempo.PathUSD[:]...), word(1))), account)
	if logs {
		p.Push(0).Push(c.ID().Bytes()).Push(vault.TopicAppointed.Bytes()).Push(64).Push(0).Op(vm.LOG3)
	}
	return p.ReturnViaCodeCopy(code).Bytes()
}

// check returns the results of CheckVault and of VerifyVaultCreation.
func (d *deployment) check(c *fastpay.Committee) (checked, verified error) {
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{c}, Assets: []fastpay.Asset{{Address: tempo.PathUSD, MinAmount: *uint256.NewInt(1)}},
		MaxFees: []uint256.Int{*uint256.NewInt(devchain.MaxBaseFee)}, MinSettle: 50, DefaultLife: 3_600, MaxLife: vaultMaxLife,
	})
	require.NoError(d.t, err)
	return peer.CheckVault(d.t.Context(), d.node, rules, 1), peer.VerifyVaultCreation(d.t.Context(), d.node, rules)
}

// requireBoth requires the same result of both checks; nil means that the vault is accepted.
func (d *deployment) requireBoth(c *fastpay.Committee, want error) {
	d.t.Helper()
	checked, verified := d.check(c)
	require.ErrorIs(d.t, checked, want)
	require.ErrorIs(d.t, verified, want)
}

// dropOldState switches to a node that has all logs and transactions, but no code at earlier blocks.
func (d *deployment) dropOldState() {
	handler := d.chain.Handler()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			d.t.Error(err)
		}
		if !bytes.Contains(body, []byte("latest")) {
			body = bytes.ReplaceAll(body, []byte("eth_getCode"), []byte("eth_noState"))
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		handler.ServeHTTP(w, r)
	}))
	d.t.Cleanup(server.Close)
	d.node.Close()
	var err error
	d.node, err = tempo.Dial(d.t.Context(), server.URL, tempo.Options{LogRange: 2})
	require.NoError(d.t, err)
}

func TestGenuineVaultIsAccepted(t *testing.T) {
	for _, version := range []vault.Version{vault.V1, vault.V2} {
		for _, delay := range []uint64{vaultMaxLife, vault.MaxDelay} {
			d := newDeployment(t)
			c := d.create(version, delay)
			d.requireBoth(c, nil)
			d.dropOldState()
			d.requireBoth(c, nil)
		}
	}
}

// The creator leaves the right code, delay and committee at the address, but gives itself a balance.
func TestVaultWithAnotherBeginningIsRefused(t *testing.T) {
	for _, version := range []vault.Version{vault.V1, vault.V2} {
		for _, logs := range []bool{false, true} {
			d := newDeployment(t)
			c := d.committee(version, crypto.CreateAddress(d.creator, 0))
			d.send(tx76.Call{Input: d.forgery(c, logs)})
			d.requireBoth(c, peer.ErrWrongVault)
			if logs || version == vault.V2 {
				d.dropOldState()
				d.requireBoth(c, peer.ErrWrongVault)
			}
		}
	}
}

// The transaction starts with the genuine creation code, but a later call creates the vault that the network names.
func TestVaultCreatedByALaterCallIsRefused(t *testing.T) {
	d := newDeployment(t)
	// A contract that runs its calldata as creation code.
	creates := program.New().Op(vm.CALLDATASIZE).Push(0).Push(0).Op(vm.CALLDATACOPY, vm.CALLDATASIZE).Push(0).Push(0).Op(vm.CREATE).Bytes()
	d.send(tx76.Call{Input: program.New().ReturnViaCodeCopy(creates).Bytes()})
	helper := crypto.CreateAddress(d.creator, 0)
	c := d.committee(vault.V1, crypto.CreateAddress(helper, 1))
	_, genuine, _ := vaultlist.Creation(c, vaultMaxLife)
	d.send(tx76.Call{Input: genuine}, tx76.Call{To: &helper, Input: d.forgery(c, true)})
	d.requireBoth(c, tempo.ErrForeignCreation)
	d.requireBoth(c, peer.ErrWrongVault)
}

func TestVaultWithAnExcessiveExitDelayIsRefused(t *testing.T) {
	for _, delay := range []uint64{vaultMaxLife - 1, vault.MaxDelay + 1, math.MaxUint32} {
		d := newDeployment(t)
		d.requireBoth(d.create(vault.V1, delay), peer.ErrWrongVault)
	}
}

func TestVaultOfAnotherVersionIsRefused(t *testing.T) {
	d := newDeployment(t)
	d.requireBoth(d.committee(vault.V2, d.create(vault.V1, vaultMaxLife).Vault()), peer.ErrWrongVault)
}

// Once the node has dropped the creation, version 2 is still verified, and version 1 runs with a warning.
func TestVaultWhoseCreationIsPruned(t *testing.T) {
	for version, want := range map[vault.Version]error{vault.V1: peer.ErrVaultUnverified, vault.V2: nil} {
		d := newDeployment(t)
		c := d.create(version, vaultMaxLife)
		d.mine(2 * retainedBlocks)
		checked, verified := d.check(c)
		require.NoError(t, checked)
		require.ErrorIs(t, verified, want)
	}
}
