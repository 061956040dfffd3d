package vault_test

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"log"
	"os"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// A payee settles a payment from its QC file, and spends at most 0.25 of the fee token.
func ExampleClient_Settle() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	ctx := context.Background()
	network, err := netfile.Load("network.toml")
	check(err)
	rules, err := network.Rules()
	check(err)
	key, err := crypto.LoadECDSA("account.key")
	check(err)
	chain, err := tempo.Dial(ctx, "http://127.0.0.1:8545", tempo.Options{Vault: common.Address(network.Chain.Vault)})
	check(err)
	defer chain.Close()
	client, err := vault.New(vault.Config{
		Network: network, Chain: chain, Account: crypto.PubkeyToAddress(key.PublicKey),
		Key: func() (*ecdsa.PrivateKey, error) { return key, nil }, Budget: vault.NewBudget(*uint256.NewInt(250_000)),
	})
	check(err)

	file, err := os.ReadFile("qc.json")
	check(err)
	qc, err := rules.ParseQCFile(file)
	check(err)
	settlement, err := client.Settle(ctx, []*fastpay.QC{qc}, nil)
	check(err)
	for _, p := range settlement.Payments {
		fmt.Println(p.ID, p.Status, p.Reason)
	}
}

// An account needs a cent outside the vault to exit, or more while gas is expensive.
func ExampleExitReserve() {
	for _, baseFee := range []uint64{600_000_000, 12_000_000_000} {
		fmt.Println(netfile.FormatAmount(vault.ExitReserve(baseFee), tempo.Decimals))
	}
	// Output:
	// 0.01
	// 0.0145
}
