//go:build e2e

package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/rogpeppe/go-internal/testscript"
)

// outside sends a chain transaction with an account's key, bypassing Allegro, as an owner always can. "outside DIR NAME
// drain" transfers $10 away, and "outside DIR NAME foreign" uses the next slot of the account's lane.
func outside(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: outside DIR NAME drain|foreign")
	}
	dir := ts.MkAbs(args[0])
	var state struct {
		Chain string `json:"chain_address"`
	}
	data, err := os.ReadFile(filepath.Join(dir, "testnet.json"))
	ts.Check(err)
	ts.Check(json.Unmarshal(data, &state))
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	use := moveAway
	units := uint64(10 * testnet.Dollar)
	if args[2] == "foreign" {
		use, units = takeSlot, 1
	}
	ts.Check(use(ctx, filepath.Join(dir, args[1]), "http://"+state.Chain, units))
}

// moveAway transfers units from a home's account, bypassing Allegro.
func moveAway(ctx context.Context, homeDir, chainURL string, units uint64) error {
	return sendOutside(ctx, homeDir, chainURL, units, func(*fastpay.Rules, common.Address) uint256.Int { return *uint256.NewInt(77) })
}

// takeSlot is like moveAway, but uses the next slot of the account's lane.
func takeSlot(ctx context.Context, homeDir, chainURL string, units uint64) error {
	return sendOutside(ctx, homeDir, chainURL, units, func(rules *fastpay.Rules, owner common.Address) uint256.Int {
		lane := fastpay.Lane{ChainID: rules.ChainID(), Asset: testnet.Asset, Sender: owner}
		return lane.NonceKey(rules.Committees()[0])
	})
}

func sendOutside(ctx context.Context, homeDir, chainURL string, units uint64, nonceKey func(*fastpay.Rules, common.Address) uint256.Int) error {
	h, err := home.Open(homeDir, func(string) (string, bool) { return "", false })
	if err != nil {
		return err
	}
	network, err := h.Network()
	if err != nil {
		return err
	}
	rules, err := network.Rules()
	if err != nil {
		return err
	}
	password, _, err := h.Password()
	if err != nil {
		return err
	}
	owner := common.Address(h.Config().Client.Account)
	key, err := h.AccountKey(owner, password)
	if err != nil {
		return err
	}
	asset := common.Address(testnet.Asset)
	tx := &tx76.Transaction{
		ChainID: rules.ChainID(), MaxFeePerGas: *uint256.NewInt(2 * testnet.BaseFee), Gas: 1_000_000, NonceKey: nonceKey(rules, owner),
		MaxPriorityFeePerGas: *uint256.NewInt(testnet.BaseFee), // so that blocks include it before payments
		Calls:                []tx76.Call{{To: &asset, Input: tempo.EncodeTransfer(common.HexToAddress("0xacc"), uint256.NewInt(units))}},
	}
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), key); err != nil {
		return err
	}
	chain, err := tempo.Dial(ctx, chainURL, tempo.Options{})
	if err != nil {
		return err
	}
	defer chain.Close()
	_, err = chain.Send(ctx, tx.Encode())
	return err
}
