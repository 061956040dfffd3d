package testnet

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"errors"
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

// A testnet with a vault (section 11) has its own contract, which holds the clients' money before the first payment.
// The development account pays for the gas of this setup, so that balances are exact.

const (
	depositGas = 2_000_000
	// vaultGrace is additional time for a busy machine. Deploying the contract takes most of a block's gas.
	vaultGrace = 30 * time.Second
)

// Holder is an account that starts with money in a vault.
type Holder struct {
	Key   *ecdsa.PrivateKey
	Units uint64
}

// faucetDeposit is the amount that the development account deposits to give away.
const faucetDeposit = 10_000 * Dollar

// FaucetHolder returns the development account as a holder. The page funds new wallets from that account, and in a
// vault it can only spend its deposit.
func FaucetHolder() Holder {
	return Holder{faucetKey, faucetDeposit}
}

func (n *Network) vaultHolders() []Holder {
	if n.cfg.Faucet {
		return append(n.holders(), FaucetHolder())
	}
	return n.holders()
}

// VaultAt returns the address of the version 1 vault that an account deploys with its first transaction.
func VaultAt(creator *ecdsa.PrivateKey) netfile.Address { return lanes.VaultV1(creator) }

// NameVault sets the vault of a new network to the version 2 contract that follows from its first committee and its
// max_life. Call it when the rest of the file is complete.
func NameVault(f *netfile.File) error { return lanes.SetVaultV2(f) }

// VaultMember derives the key by which a vault identifies a validator from its vote key.
func VaultMember(vote ed25519.PrivateKey) (netfile.Key, error) {
	key, err := fastpay.VaultKey(vote)
	if err != nil {
		return netfile.Key{}, err
	}
	return fastpay.VaultVoter(key), nil
}

// OpenVault deploys a network's vault, deposits the holders' money, and waits until that is final at every node. It is
// idempotent, and does nothing if the network has no vault. creator deploys the contract; for version 1 it must not
// have deployed one before.
func (n *Nodes) OpenVault(ctx context.Context, f *netfile.File, creator *ecdsa.PrivateKey, holders []Holder) error {
	steps, err := n.vaultSteps(ctx, f, creator, holders)
	if err != nil || len(steps) == 0 {
		return err
	}
	if err := n.execute(ctx, f, steps); err != nil {
		return fmt.Errorf("opening the vault: %w", err)
	}
	return nil
}

// execute sends transactions step by step, and waits until all are final at every node.
func (n *Nodes) execute(ctx context.Context, f *netfile.File, steps [][]funding) error {
	if f.Chain.FIFO { // the chain keeps their order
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

// vaultSteps returns the transactions that open a network's vault, if any. Each step depends on the previous one.
func (n *Nodes) vaultSteps(ctx context.Context, f *netfile.File, creator *ecdsa.PrivateKey, holders []Holder) ([][]funding, error) {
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
	signed, err := sponsoredByFaucet(f, creator, 0, gas, creation)
	if err != nil {
		return nil, err
	}
	var deposits []funding
	for _, h := range holders {
		if h.Units == 0 {
			continue // the vault refuses an empty deposit
		}
		deposit, err := depositOf(f, h)
		if err != nil {
			return nil, err
		}
		deposits = append(deposits, deposit)
	}
	return [][]funding{{signed}, deposits}, nil
}

// depositOf returns the transaction that deposits a holder's money.
func depositOf(f *netfile.File, h Holder) (funding, error) {
	contract, asset := common.Address(f.Chain.Vault), Asset
	return sponsoredByFaucet(f, h.Key, 0, depositGas,
		tx76.Call{To: &asset, Input: tempo.EncodeApprove(contract, uint256.NewInt(h.Units))},
		tx76.Call{To: &contract, Input: vault.EncodeDeposit(asset, uint256.NewInt(h.Units).ToBig())})
}

// sponsoredByFaucet returns a signed transaction whose gas the development account pays.
func sponsoredByFaucet(f *netfile.File, from *ecdsa.PrivateKey, tip, gas uint64, calls ...tx76.Call) (signed funding, err error) {
	feeToken := common.Address(f.Fees.FeeToken)
	tx := &tx76.Transaction{
		ChainID: f.Chain.ID, MaxFeePerGas: *uint256.NewInt(fundPrice), Gas: gas, Calls: calls,
		NonceKey: uniqueNonceKey("allegro/testnet/vault", calls), FeeToken: &feeToken, Sponsored: addressOf(from) != faucet,
	}
	tx.MaxPriorityFeePerGas.SetUint64(tip)
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), from); err != nil {
		return signed, err
	}
	if tx.Sponsored {
		if err := tx.SignSponsor(addressOf(from), faucetKey); err != nil {
			return signed, err
		}
	}
	return funding{tx76.Lane{Owner: addressOf(from), NonceKey: tx.NonceKey}, tx.Encode()}, nil
}

// vaultCreator returns the account that deploys the network's vault.
func (c *Config) vaultCreator() *ecdsa.PrivateKey { return c.accountKey("vault", "") }

// openVault opens the network's vault, if it has one, by mining the first blocks of the embedded chain.
func (n *Network) openVault(ctx context.Context, finalityLag uint64) error {
	node := n.Chain.Dial(tempo.Options{Now: n.cfg.Now})
	nodes := &Nodes{ChainID: n.file.Chain.ID, nodes: []*tempo.Chain{node}, hosts: []string{"the embedded chain"}}
	defer nodes.Close()
	steps, err := nodes.vaultSteps(ctx, n.file, n.cfg.vaultCreator(), n.vaultHolders())
	if err != nil {
		return err
	}
	for _, step := range steps {
		for _, signed := range step {
			if _, err := node.Send(ctx, signed.raw); err != nil {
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
			if err != nil {
				return fmt.Errorf("opening the vault: %w", err)
			}
			if left == 0 {
				return errors.New("opening the vault: some transactions were not executed")
			}
		}
	}
	return nil
}
