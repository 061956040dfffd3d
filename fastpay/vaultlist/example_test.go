package vaultlist_test

import (
	"crypto/ed25519"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
)

// Anybody who holds a QC can settle its payment. The call contains the votes, so it needs no validator.
func ExampleList() {
	vote := ed25519.NewKeyFromSeed(crypto.Keccak256([]byte("example validator")))
	voter, err := fastpay.VaultKey(vote)
	if err != nil {
		panic(err)
	}
	contract := common.HexToAddress("0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc")
	committee, err := fastpay.NewVaultCommittee(31337, 1, 0, 2_000_000_000, contract, []fastpay.Member{
		{Key: [32]byte(vote.Public().(ed25519.PublicKey)), Weight: 1, NodeKey: fastpay.VaultVoter(voter)},
	})
	if err != nil {
		panic(err)
	}
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{committee},
		Assets:     []fastpay.Asset{{Address: tempo.PathUSD, MinAmount: *uint256.NewInt(1)}},
		MaxFees:    []uint256.Int{*uint256.NewInt(20_000_000_000)},
		MinSettle:  600, DefaultLife: 3_600, MaxLife: 86_400,
	})
	if err != nil {
		panic(err)
	}
	payer, err := crypto.ToECDSA(crypto.Keccak256([]byte("example payer")))
	if err != nil {
		panic(err)
	}
	env := fastpay.Envelope{
		ChainID: 31337, CommitteeID: committee.ID(), Asset: tempo.PathUSD, Sender: crypto.PubkeyToAddress(payer.PublicKey),
		Recipient: common.Address{1}, Amount: *uint256.NewInt(10_500_000), ValidBefore: 1_800_000_000,
	}
	env.Prev = env.Lane().Genesis()
	tx, err := rules.SignTx(env, payer)
	if err != nil {
		panic(err)
	}
	votes, err := fastpay.SignBatch(committee, 0, []fastpay.ID{tx.ID()}, vote)
	if err != nil {
		panic(err)
	}
	qc := fastpay.NewQC(committee, tx, []*fastpay.Certificate{votes.Certificate(0)})

	var list vaultlist.List
	fmt.Println("fits:", list.Add(qc, true))
	fmt.Printf("call %s with 0x%x…\n", committee.Vault(), list.Input()[:4])
	// Output:
	// fits: true
	// call 0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc with 0xfde89e7b…
}
