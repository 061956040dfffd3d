package vault_test

import (
	"fmt"
	"math/big"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// A deposit of 15 dollars approves exactly that amount, in the same transaction.
func ExampleEncodeDeposit() {
	contract := common.HexToAddress("0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc")
	approve := tempo.EncodeApprove(contract, uint256.NewInt(15_000_000))
	deposit := vault.EncodeDeposit(tempo.PathUSD, big.NewInt(15_000_000))
	fmt.Printf("call %s with 0x%x…\n", tempo.PathUSD, approve[:4])
	fmt.Printf("call %s with 0x%x…\n", contract, deposit[:4])
	// Output:
	// call 0x20C0000000000000000000000000000000000000 with 0x095ea7b3…
	// call 0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc with 0xb3fb6564…
}
