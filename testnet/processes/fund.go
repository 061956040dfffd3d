package processes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
)

// fund funds the accounts from the chain's development account, unless the genesis block did. It does so only once, and
// afterwards checks that the chain was not reset.
func (n *Net) fund(ctx context.Context) error {
	if n.allocated() {
		return nil
	}
	grants, err := n.grants()
	if err != nil {
		return err
	}
	file, err := n.File()
	if err != nil {
		return err
	}
	nodes, err := n.dialNodes(ctx)
	if err != nil {
		return err
	}
	defer nodes.Close()
	if nodes.ChainID != file.Chain.ID {
		return fmt.Errorf("the nodes now follow chain %d, but %s is for chain %d: start over with allegro testnet reset", nodes.ChainID, n.NetworkPath(), file.Chain.ID)
	}
	if n.state.Funded {
		if err := nodes.CheckFunded(ctx, file, grants); err != nil {
			return fmt.Errorf("%w: start over with allegro testnet reset", err)
		}
		return nil
	}
	if err := nodes.Fund(ctx, file, grants); err != nil {
		return err
	}
	n.state.Funded = true
	return n.save()
}

// grants reads the file of writeAlloc, in a deterministic order.
func (n *Net) grants() ([]testnet.Grant, error) {
	path := filepath.Join(n.dir, allocName)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("testnet: %w", err)
	}
	var alloc map[common.Address]map[common.Address]string
	if err := json.Unmarshal(data, &alloc); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	var grants []testnet.Grant
	for token, balances := range alloc {
		for account, text := range balances {
			units, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return nil, fmt.Errorf("reading %s: balance of %s: %w", path, account, err)
			}
			grants = append(grants, testnet.Grant{Token: token, To: account, Units: units})
		}
	}
	slices.SortFunc(grants, func(a, b testnet.Grant) int { return cmp.Or(a.Token.Cmp(b.Token), a.To.Cmp(b.To)) })
	return grants, nil
}

func (n *Net) dialNodes(ctx context.Context) (*testnet.Nodes, error) {
	if n.ownChain() {
		return testnet.DialNodes(ctx, []string{n.ChainURL()})
	}
	return testnet.DialNodes(ctx, n.state.Spec.ChainURLs)
}
