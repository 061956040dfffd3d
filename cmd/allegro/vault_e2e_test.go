//go:build e2e

package main

import (
	"context"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/rogpeppe/go-internal/testscript"
)

// fundHome gives the account of a home tokens outside the vault: fund HOME TOKENS.
func fundHome(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: fund HOME TOKENS")
	}
	h, err := home.Open(ts.MkAbs(args[0]), func(string) (string, bool) { return "", false })
	ts.Check(err)
	ts.Check(ts.Exec("allegro", "devchain", "fund", "--home", h.Dir(), h.Config().Client.Account.String()+"="+args[1]))
}

// makeContract deploys an empty contract with the first transaction of a home's account, and sets CONTRACT to its
// address: contract HOME.
func makeContract(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: contract HOME")
	}
	h, err := home.Open(ts.MkAbs(args[0]), func(string) (string, bool) { return "", false })
	ts.Check(err)
	password, _, err := h.Password()
	ts.Check(err)
	owner := common.Address(h.Config().Client.Account)
	key, err := h.AccountKey(owner, password)
	ts.Check(err)
	chain, err := tempo.Dial(context.Background(), h.Config().Chain.RPC, tempo.Options{})
	ts.Check(err)
	defer chain.Close()
	by := tempo.Payer{Key: key, FeeToken: testnet.FeeToken, MaxFee: *uint256.NewInt(2 * testnet.BaseFee)}
	_, err = chain.Transact(context.Background(), by, 2_000_000, tx76.Call{Input: common.FromHex("60016000f3")}) // returns the code STOP
	ts.Check(err)
	ts.Setenv("CONTRACT", crypto.CreateAddress(owner, 0).Hex())
}
