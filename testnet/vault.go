package testnet

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet/internal/lanes"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// A testnet whose money is in a vault (section 11) has a contract of its own, and its clients' money is inside before
// the first payment. The development account pays the fees of all that, so that balances are exact.

const (
	depositGas = 2_000_000
	// vaultGrace is what a busy machine may take beside the blocks: the contract is most of one.
	vaultGrace = 30 * time.Second
)

// Holder is an account that starts with money in a vault.
type Holder struct {
	Key   *ecdsa.PrivateKey
	Units uint64
}

// faucetDeposit is what the development account puts into a vault to give away.
const faucetDeposit = 10_000 * Dollar

// FaucetHolder is the development account as a holder. The page gives new wallets money from that account, which in a
// vault can only pay what it has put in.
func FaucetHolder() Holder {
	return Holder{faucetKey, faucetDeposit}
}

// vaultHolders are all who start with money in this network's vault.
func (n *Network) vaultHolders() []Holder {
	if n.cfg.Faucet {
		return append(n.holders(), FaucetHolder())
	}
	return n.holders()
}

// VaultAt is the address of the version 1 vault that an account makes with its first transaction.
func VaultAt(maker *ecdsa.PrivateKey) netfile.Address { return lanes.VaultV1(maker) }

// NameVault sets the vault of a new network to the version 2 contract that follows from its first committee and its
// max_life. Call it when the rest of the file is complete.
func NameVault(f *netfile.File) error { return lanes.SetVaultV2(f) }

// VaultMember is what a vault knows a member by, made of its vote key.
func VaultMember(vote ed25519.PrivateKey) (netfile.Key, error) {
	key, err := fastpay.VaultKey(vote)
	if err != nil {
		return netfile.Key{}, err
	}
	return fastpay.VaultVoter(key), nil
}

// OpenVault creates the vault of a network, deposits the holders' money, and returns when that is final at every node. It
// does so once, however often it is called. maker sends the creation; for version 1 it must not have created a contract.
func (n *Nodes) OpenVault(ctx context.Context, f *netfile.File, maker *ecdsa.PrivateKey, holders []Holder) error {
	steps, err := n.vaultSteps(ctx, f, maker, holders)
	if err != nil || len(steps) == 0 {
		return err
	}
	if err := n.execute(ctx, f, steps); err != nil {
		return fmt.Errorf("opening the vault: %w", err)
	}
	return nil
}

// execute has the chain execute transactions step after step, and returns when all are final at every node.
func (n *Nodes) execute(ctx context.Context, f *netfile.File, steps [][]funding) error {
	if f.Chain.FIFO { // the chain keeps their order by itself
		steps = [][]funding{slices.Concat(steps...)}
	}
	for _, step := range steps {
		if err := n.submit(ctx, f, step, func() error { return nil }); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, vaultGrace+fundBlocks*time.Duration(f.Chain.BlockTimeSeconds)*time.Second)
		err := n.awaitFunded(limited, f, step)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// vaultSteps are the transactions that open a vault: those of a step want the blocks of the one before.
func (n *Nodes) vaultSteps(ctx context.Context, f *netfile.File, maker *ecdsa.PrivateKey, holders []Holder) ([][]funding, error) {
	if f.Chain.Lane != netfile.VaultLane {
		return nil, nil
	}
	rules, err := f.Rules()
	if err != nil {
		return nil, err
	}
	to, input, gas := vaultlist.Creation(rules.Committees()[0], rules.MaxLife())
	creation := tx76.Call{To: to, Input: input}
	if gas, err = n.nodes[0].GasLimit(ctx, faucet, creation, gas); err != nil {
		return nil, err
	}
	made, err := sponsoredByFaucet(f, maker, 0, gas, creation)
	if err != nil {
		return nil, err
	}
	var deposits []funding
	for _, h := range holders {
		deposit, err := depositOf(f, h)
		if err != nil {
			return nil, err
		}
		deposits = append(deposits, deposit)
	}
	return [][]funding{{made}, deposits}, nil
}

// depositOf makes the transaction that puts a holder's money into the vault.
func depositOf(f *netfile.File, h Holder) (funding, error) {
	contract, asset := common.Address(f.Chain.Vault), Asset
	return sponsoredByFaucet(f, h.Key, 0, depositGas,
		tx76.Call{To: &asset, Input: tempo.EncodeApprove(contract, uint256.NewInt(h.Units))},
		tx76.Call{To: &contract, Input: vault.EncodeDeposit(asset, uint256.NewInt(h.Units).ToBig())})
}

// sponsoredByFaucet makes a transaction of an account whose fee the development account pays.
func sponsoredByFaucet(f *netfile.File, from *ecdsa.PrivateKey, tip, gas uint64, calls ...tx76.Call) (made funding, err error) {
	feeToken := common.Address(f.Fees.FeeToken)
	tx := &tx76.Transaction{
		ChainID: f.Chain.ID, MaxFeePerGas: *uint256.NewInt(fundPrice), Gas: gas, Calls: calls,
		NonceKey: onceFor("allegro/testnet/vault", calls), FeeToken: &feeToken, Sponsored: addressOf(from) != faucet,
	}
	tx.MaxPriorityFeePerGas.SetUint64(tip)
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from); err != nil {
		return made, err
	}
	if tx.Sponsored {
		if err := tx.SignSponsor(addressOf(from), faucetKey); err != nil {
			return made, err
		}
	}
	return funding{tx76.Lane{Owner: addressOf(from), NonceKey: tx.NonceKey}, tx.Encode()}, nil
}

// vaultMaker makes this network's vault.
func (c *Config) vaultMaker() *ecdsa.PrivateKey { return c.accountKey("vault", "") }

// openVault opens the network's vault on the embedded chain, whose first blocks are made for that.
func (n *Network) openVault(ctx context.Context, finalityLag uint64) error {
	node := n.Chain.Dial(tempo.Options{Now: n.cfg.Now})
	nodes := &Nodes{ChainID: n.file.Chain.ID, nodes: []*tempo.Chain{node}, hosts: []string{"the embedded chain"}}
	defer nodes.Close()
	steps, err := nodes.vaultSteps(ctx, n.file, n.cfg.vaultMaker(), n.vaultHolders())
	if err != nil {
		return err
	}
	for _, step := range steps {
		for _, made := range step {
			if _, err := node.Send(ctx, made.raw); err != nil {
				return fmt.Errorf("opening the vault: %w", err)
			}
		}
		for left := int(finalityLag) + 1 + len(step); ; left-- {
			if _, err := n.Chain.Mine(); err != nil {
				return fmt.Errorf("opening the vault: %w", err)
			}
			done, _, err := nodes.funded(ctx, node, n.file, step)
			if done {
				break
			}
			if err != nil || left == 0 {
				return fmt.Errorf("opening the vault: some transactions were not executed: %w", err)
			}
		}
	}
	return nil
}
