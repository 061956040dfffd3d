package main

import (
	"io"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Each call of devchain fund sends more tokens.
func TestDevchainFund(t *testing.T) {
	chain := startDevchain(t, io.Discard, "--block-time", "20ms", "--base-fee", "20000000000")
	dave, edgar := common.Address{0xd}, common.Address{0xe}
	for range 2 {
		command(t, nil, "devchain", "fund", "--chain", chain.HTTP, dave.Hex()+"=1.5", edgar.Hex()+"=2").
			expect(t, cli.ExitOK, dave.Hex()+" received 1.50 of each token\n", edgar.Hex()+" received 2.00 of each token\n")
	}
	for _, token := range devchain.Tokens() {
		require.EqualValues(t, 3_000_000, chain.units(token, dave))
		require.EqualValues(t, 4_000_000, chain.units(token, edgar))
	}
	command(t, nil, "devchain", "fund", "--chain", chain.HTTP, dave.Hex()+"=18446744073709").
		expect(t, cli.ExitUsage, "the development account "+devchain.DevAccounts()[0].Hex()+" holds")
	chain.end()
	command(t, nil, "devchain", "fund", "--chain", chain.HTTP, dave.Hex()+"=1").expect(t, cli.ExitUnreachable, "did not respond")
}

func TestDevchainFundRefuses(t *testing.T) {
	account := devchain.DevAccounts()[1].Hex()
	for arg, want := range map[string]string{
		account:                       "expected ACCOUNT=TOKENS",
		account + "=0":                "must be more than 0",
		account + "=20000000000000.0": "at most 18446744073709.551615 tokens",
		"0x12=1":                      "account",
	} {
		command(t, nil, "devchain", "fund", "--chain", "http://127.0.0.1:1", arg).expect(t, cli.ExitUsage, want)
	}
	command(t, nil, "devchain", "fund").expect(t, cli.ExitUsage, "requires ACCOUNT=TOKENS")
}
