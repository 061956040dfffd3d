package localchain

import (
	"context"
	"fmt"
	"strings"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
)

// Funding is an amount of every token for one account.
type Funding struct {
	Account netfile.Address `json:"account"`
	Units   netfile.Amount  `json:"units"`
}

// ParseFunding parses ACCOUNT=TOKENS.
func ParseFunding(text string) (f Funding, err error) {
	account, tokens, ok := strings.Cut(text, "=")
	if !ok {
		return f, fmt.Errorf("%q: expected ACCOUNT=TOKENS, such as 0x7099…79C8=15", text)
	}
	if err := f.Account.UnmarshalText([]byte(account)); err != nil {
		return f, fmt.Errorf("account %w", err)
	}
	units, err := netfile.ParseAmount(tokens, tempo.Decimals)
	f.Units = netfile.Amount(units)
	return f, err
}

// Fund parses ACCOUNT=TOKENS and adds that balance of every token to the allocation of a new chain.
func Fund(alloc Allocation, text string) error {
	f, err := ParseFunding(text)
	if err != nil {
		return err
	}
	account := common.Address(f.Account)
	for _, token := range devchain.Tokens() {
		if alloc[token] == nil {
			alloc[token] = make(map[common.Address]*uint256.Int)
		}
		if alloc[token][account] != nil {
			return fmt.Errorf("account %s already has a balance of token %s: specify it only once", account, token)
		}
		alloc[token][account] = new(uint256.Int(f.Units))
	}
	return nil
}

// Send funds accounts on the running chain at url from its first development account, and waits until the transfers
// are final. Each amount must fit in 64 bits. note becomes the memo of the transfers.
func Send(ctx context.Context, url string, fundings []Funding, note string) (chainID uint64, err error) {
	var grants []testnet.Grant
	for _, f := range fundings {
		units := uint256.Int(f.Units)
		for _, token := range devchain.Tokens() {
			grants = append(grants, testnet.Grant{Token: token, To: common.Address(f.Account), Units: units.Uint64(), Memo: request.Memo(note)})
		}
	}
	nodes, err := testnet.DialNodes(ctx, []string{url})
	if err != nil {
		return 0, err
	}
	defer nodes.Close()
	file := testnet.NewFile(netfile.PaymentLane, devchain.DefaultConfig().BlockTime)
	testnet.ForChain(file, nodes.ChainID, netfile.Finalized)
	return nodes.ChainID, nodes.FundAgain(ctx, file, grants)
}
