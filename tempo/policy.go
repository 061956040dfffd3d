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

// RevertError is what a reverted call left.
type RevertError struct {
	// Data is the ABI-encoded error, empty if the node gave none.
	Data []byte
	// Message is the node's own text.
	Message string
}

// Error names the token's error if it is one of those that transfers end in.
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

// CanTransfer tells whether from can pay to in token, at block. It calls transferWithMemo(to, 0,
// memo) from that account without sending anything, which the token reverts if its issuer forbids
// the transfer, and asks the policy registry whether the payee's receive policy takes it: a call
// that this refuses succeeds, and the payee has nothing. It returns nil, or [ErrPolicy] with the
// [RevertError] or [tx76.ErrReceivePolicy], or an error that says nothing about the transfer.
//
// In a vault it asks for the token's [Backing], whether the issuer lets the payer pay, and whether
// the payee is a vault.
func (c *Chain) CanTransfer(ctx context.Context, block Header, token, from, to common.Address, memo common.Hash) error {
	return c.source.canTransfer(ctx, block, token, from, to, memo)
}

// payeeRefusal is what a payee's receive policy refuses, for people.
type payeeRefusal string

// Error returns the text.
func (r payeeRefusal) Error() string { return string(r) }

// Is tells that it is the payee who refuses, and that the transfer cannot be made.
func (payeeRefusal) Is(target error) bool {
	return target == tx76.ErrReceivePolicy || target == ErrPolicy
}

// validateQuery asks whether a payee's receive policy takes a transfer.
func validateQuery(block Header, token, from, to common.Address, into *hexutil.Bytes) query {
	return callQuery(block, PolicyRegistry, EncodeValidateReceivePolicy(token, from, to), into)
}

// receivePolicies knows whether the chain has receive policies, which came with hardfork T6.
type receivePolicySupport struct {
	lock          chan struct{} // held by who uses what follows
	supported     bool
	unsupportedAt uint64 // time of a block that had none
}

// recheck is after how many seconds of chain time a chain without receive policies is asked
// again whether it has them by now.
const receivePolicyRecheck = 60

// known tells whether the chain has receive policies at a block.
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
		err, result = nil, nil // there is no such function
	}
	if err != nil {
		return false, fmt.Errorf("checking whether the chain supports receive policies: %w", err)
	}
	if r.supported = len(result) > 0; !r.supported {
		r.unsupportedAt = block.Time
	}
	return r.supported, nil
}

// policyUpdates are what logs say about who may pay whom.
type policyUpdates struct {
	global    bool             // nobody can say whom it concerns
	addresses []common.Address // accounts and tokens whose transfers it concerns
}

// maxPolicyUpdates bounds the accounts and tokens of a block. Beyond it all transfers count.
const maxPolicyUpdates = 1024

// note takes over a log of the policy registry, or one by which a token changed its policy, was
// stopped or goes on, or that of a new vault. What hardforks to come may have the registry log can
// concern anybody.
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

// revertOf returns the revert that a failed eth_call ended in.
func revertOf(err error) (*RevertError, bool) {
	answer, ok := errors.AsType[*nodeError](err)
	if !ok || answer.code != codeRevert {
		return nil, false
	}
	revert := &RevertError{Message: answer.message}
	if text, ok := answer.data.(string); ok {
		// Data that is no hex is no data; the message still stands.
		revert.Data, _ = hexutil.Decode(text)
	}
	return revert, true
}
