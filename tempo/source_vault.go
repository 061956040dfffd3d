package tempo

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// vaultSource is the accountSource of a network with a vault. The contract holds balances and nonces, and one of its
// logs describes a payment completely, so no receipts or token logs are read.
type vaultSource struct{ chain *Chain }

func (s vaultSource) accounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error) {
	results, queries := make([]hexutil.Bytes, len(lanes)), make([]query, len(lanes))
	for i, lane := range lanes {
		queries[i] = s.chain.vaultQuery(block, token, lane.Owner, &results[i])
	}
	accounts, errs := make([]Account, len(lanes)), s.chain.batchEach(ctx, queries)
	for i := range accounts {
		if errs[i] == nil {
			errs[i] = accounts[i].decodeVault(results[i])
		}
	}
	return accounts, errs
}

// holdingQuery also accepts ordinary nonce keys, such as the key of sponsored transactions.
func (s vaultSource) holdingQuery(block Header, lane tx76.Lane, into *hexutil.Bytes) query {
	if token, ok := vaultToken(lane); ok {
		return s.chain.vaultQuery(block, token, lane.Owner, into)
	}
	return nonceQuery(block, lane, into)
}

func (s vaultSource) decodeHolding(lane tx76.Lane, result []byte) (tx76.Holding, error) {
	if _, ok := vaultToken(lane); !ok {
		return tokenSource(s).decodeHolding(lane, result)
	}
	var a Account
	err := a.decodeVault(result)
	return tx76.Holding{Nonce: a.Nonce, Balance: a.Balance, Exiting: a.Exiting}, err
}

// canTransfer does not check the payee against the issuer's policy or a receive policy, because no token moves.
func (s vaultSource) canTransfer(ctx context.Context, block Header, t TransferCall) (transferCheck, error) {
	backing, err := s.chain.Backing(ctx, block, t.Token)
	if err != nil {
		return transferCheck{}, err
	}
	if fault := backing.Fault(); fault != "" {
		return transferCheck{}, vaultRefusal{tx76.ErrUnbacked, fault}
	}
	var allowed, code hexutil.Bytes
	input := encodeCall(selectorIsAuthorizedSender, word(backing.policy), addressWord(t.From))
	queries := []query{callQuery(block, PolicyRegistry, input, &allowed), codeQuery(t.To, pinnedTo(block), &code)}
	return transferCheck{queries, func(errs []error) error {
		switch err := cmp.Or(errs...); {
		case err != nil:
			return fmt.Errorf("checking whether %s can pay %s: %w", t.From, t.To, err)
		case bytes.Contains(code, vaultCodeMarker):
			return vaultRefusal{tx76.ErrVaultPayee, fmt.Sprintf("money paid to %s would have no owner; withdraw the money and deposit it there", t.To)}
		case len(allowed) != 32 || allowed[31] != 1:
			return fmt.Errorf("%w: %w", ErrPolicy, &RevertError{Data: SelectorPolicyForbids[:]})
		}
		return nil
	}}, nil
}

// vaultRefusal is a reason not to certify a payment that the contract itself would settle.
type vaultRefusal struct {
	kind   error
	detail string
}

// Error implements error.
func (r vaultRefusal) Error() string { return r.kind.Error() + ": " + r.detail }

// Is matches the specific sentinel and [ErrPolicy].
func (r vaultRefusal) Is(target error) bool { return target == r.kind || target == ErrPolicy }

func (s vaultSource) outcomeFilter(owners, _ []common.Hash) logFilter {
	return logFilter{Address: []common.Address{s.chain.opts.Vault}, Topics: [][]common.Hash{{topicMoved, topicMovedV2}, nil, owners}}
}

func (vaultSource) parseOutcome(log *types.Log, block Header) (tx76.Outcome, bool) {
	m, ok := parseVaultMove(log)
	return m.outcome(log, block), ok && m.id != common.Hash{}
}

func (vaultSource) completeOutcomes(context.Context, []tx76.Outcome) error { return nil }

// newBlockQueries also looks for new vaults anywhere on the chain, because a valid payee may have become a vault.
func (s vaultSource) newBlockQueries(f *Follower, b *block) []logQuery {
	vault := []common.Address{s.chain.opts.Vault}
	moves := logFilter{Address: vault, Topics: [][]common.Hash{{topicMoved, topicMovedV2, topicExiting}}}
	created := logQuery{block: b, kind: newVaultLogs, logFilter: logFilter{Topics: [][]common.Hash{{topicAppointed}}}}
	if b.senders == nil {
		return []logQuery{{block: b, kind: vaultLogs, logFilter: moves}, created}
	}
	b.accounts = f.followedAccounts()
	moves.Topics = append(moves.Topics, nil, addressWords(b.senders)) // the payer of a move, or the owner who exits
	credits := logFilter{Address: vault, Topics: [][]common.Hash{{topicMoved, topicMovedV2}, nil, nil, addressWords(b.accounts)}}
	return slices.Concat(f.accountQueries(b, vaultLogs, moves, 2), f.accountQueries(b, vaultCreditLogs, credits, 3), []logQuery{created})
}

func (vaultSource) finalBlockQueries(*Follower, *block, *tx76.Accounts) []logQuery { return nil }

func (vaultSource) outcomeQueries(*Follower, *block) []logQuery { return nil }

func (vaultSource) completeBlocks(context.Context, *Follower, []block) error { return nil }

func (vaultSource) changedTokens(ctx context.Context, f *Follower, final Header) []common.Address {
	return f.readBackings(ctx, final)
}
