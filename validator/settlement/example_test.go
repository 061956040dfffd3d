package settlement_test

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/validator/settlement"
)

// New programs use package vaultlist, whose example builds a complete call.
func ExampleList() {
	members := []fastpay.Member{{Key: [32]byte{1}, Weight: 1, NodeKey: [32]byte{31: 1}}}
	committee, err := fastpay.NewVaultCommittee(31337, 1, 0, 2_000_000_000, common.Address{0xaa}, members)
	if err != nil {
		panic(err)
	}
	list := settlement.List{Committee: committee}
	list.Cosign(settlement.Signatures{0: {}})
	fmt.Printf("%d payments, selector 0x%x\n", len(list.IDs()), list.Input()[:4])
	// Output: 0 payments, selector 0xfde89e7b
}
