package tempo

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// RevertError describes a reverted call.
type RevertError struct {
	// Data is the ABI-encoded error, or empty if the node returned none.
	Data []byte
	// Message is the node's error message.
	Message string
}

// Error describes the errors that a token transfer can revert with, and shows any other by selector or message.
func (e *RevertError) Error() string {
	if len(e.Data) >= 4 {
		switch Selector(e.Data[:4]) {
		case SelectorPolicyForbids:
			return "the issuer's policy forbids one of the parties"
		case SelectorContractPaused:
			return "the issuer paused the token"
		case SelectorInvalidRecipient:
			return "the recipient cannot hold tokens"
		case SelectorInsufficientBalance:
			return "the balance is too low"
		}
		return fmt.Sprintf("the token reverted with error 0x%x", e.Data[:4])
	}
	return fmt.Sprintf("the token reverted with message %q", e.Message)
}

// CanTransfer checks whether from can pay to in token at block. It returns nil if so, and an error that wraps
// [ErrPolicy] if the transfer is forbidden. Any other error means that the check failed.
//
// Without a vault, it simulates transferWithMemo(to, 0, memo), which reverts with a [RevertError] if the issuer forbids
// the transfer. It also checks the payee's receive policy ([tx76.ErrReceivePolicy]), because a transfer that the payee
// refuses succeeds without crediting the payee.
//
// In a vault, it checks the token's [Backing], that the issuer allows the payer to send, and that the payee is not a
// vault.
func (c *Chain) CanTransfer(ctx context.Context, block Header, token, from, to common.Address, memo common.Hash) error {
	return c.CanTransferEach(ctx, block, []TransferCall{{Token: token, From: from, To: to, Memo: memo}})[0]
}

// TransferCall holds the arguments of [Chain.CanTransfer].
type TransferCall struct {
	Token, From, To common.Address
	Memo            common.Hash
}

// transferCheck is the queries that check one transfer. result interprets their responses, given an error for each.
type transferCheck struct {
	queries []query
	result  func(errs []error) error
}

// CanTransferEach is like [Chain.CanTransfer] for many transfers, in as few requests as the node allows. It returns one
// result for each.
func (c *Chain) CanTransferEach(ctx context.Context, block Header, transfers []TransferCall) []error {
	checks, results := make([]transferCheck, len(transfers)), make([]error, len(transfers))
	var queries []query
	failed := make(map[common.Address]error) // by token, so that a silent node costs one timeout and not one per transfer
	for i, t := range transfers {
		if failed[t.Token] == nil {
			checks[i], failed[t.Token] = c.source.canTransfer(ctx, block, t)
		}
		results[i], queries = failed[t.Token], append(queries, checks[i].queries...)
	}
	errs := c.batchEach(ctx, queries)
	for i, check := range checks {
		if n := len(check.queries); results[i] == nil {
			results[i], errs = check.result(errs[:n]), errs[n:]
		}
	}
	return results
}

// payeeRefusal is the error for a transfer that the payee's receive policy refuses.
type payeeRefusal string

// Error implements error.
func (r payeeRefusal) Error() string { return string(r) }

// Is matches [tx76.ErrReceivePolicy] and [ErrPolicy].
func (payeeRefusal) Is(target error) bool {
	return target == tx76.ErrReceivePolicy || target == ErrPolicy
}

// validateQuery checks a transfer against the payee's receive policy.
func validateQuery(block Header, token, from, to common.Address, into *hexutil.Bytes) query {
	return callQuery(block, PolicyRegistry, EncodeValidateReceivePolicy(token, from, to), into)
}

// receivePolicySupport caches whether the chain has receive policies, which hardfork T6 introduced.
type receivePolicySupport struct {
	lock          chan struct{} // guards the fields below
	supported     bool
	unsupportedAt uint64 // time of the last block that was found to lack them
}

// receivePolicyRecheck is the chain time in seconds after which a chain without receive policies is checked again.
const receivePolicyRecheck = 60

// check reports whether the chain has receive policies at a block.
func (r *receivePolicySupport) check(ctx context.Context, c *Chain, block Header) (bool, error) {
	select {
	case r.lock <- struct{}{}:
		defer func() { <-r.lock }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if r.supported || r.unsupportedAt > 0 && block.Time < r.unsupportedAt+receivePolicyRecheck {
		return r.supported, nil
	}
	var result hexutil.Bytes
	err := c.call(ctx, validateQuery(block, common.Address{}, common.Address{}, common.Address{}, &result))
	if _, ok := revertOf(err); ok {
		err, result = nil, nil // the function does not exist
	}
	if err != nil {
		return false, fmt.Errorf("checking whether the chain supports receive policies: %w", err)
	}
	if r.supported = len(result) > 0; !r.supported {
		r.unsupportedAt = block.Time
	}
	return r.supported, nil
}

// policyUpdates summarizes the logs that change which transfers are allowed.
type policyUpdates struct {
	global    bool             // any transfer may be affected
	addresses []common.Address // the accounts and tokens whose transfers are affected
}

// maxPolicyUpdates bounds the addresses recorded for one block. Beyond it, all transfers count as affected.
const maxPolicyUpdates = 1024

// add records a log of the policy registry, a token's policy change or pause, or the creation of a vault. An unknown
// event, such as one from a future hardfork, may affect any transfer.
func (p *policyUpdates) add(log *types.Log) {
	kind := common.Hash{}
	if log.Address == PolicyRegistry && len(log.Topics) > 0 {
		kind = log.Topics[0]
	}
	switch {
	case len(log.Topics) > 0 && log.Topics[0] == topicAppointed:
		p.addresses = append(p.addresses, log.Address)
	case kind == TopicPolicyCreated, kind == TopicPolicyAdminUpdated, kind == TopicCompoundPolicyCreated:
	case kind == TopicReceivePolicyUpdated && len(log.Topics) == 2:
		p.addresses = append(p.addresses, topicAddress(log, 1))
	case (kind == TopicWhitelistUpdated || kind == TopicBlacklistUpdated) && len(log.Topics) == 4:
		p.addresses = append(p.addresses, topicAddress(log, 3))
	default:
		p.global = true
	}
	if len(p.addresses) > maxPolicyUpdates {
		p.global, p.addresses = true, nil
	}
}

// revertOf returns the revert in the error of an eth_call, if it was one.
func revertOf(err error) (*RevertError, bool) {
	nodeErr, ok := errors.AsType[*nodeError](err)
	if !ok || nodeErr.code != codeRevert {
		return nil, false
	}
	revert := &RevertError{Message: nodeErr.message}
	if text, ok := nodeErr.data.(string); ok {
		// Invalid hex counts as no data. The message is still useful.
		revert.Data, _ = hexutil.Decode(text)
	}
	return revert, true
}
