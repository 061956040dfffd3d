package devchain

import (
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Limits of Tempo's pool.
const (
	maxCalls      = 32
	maxInput      = 128 << 10
	minTimeLeft   = 3   // minimum seconds until valid_before
	maxValidAfter = 120 // maximum seconds until valid_after
)

// admit validates a transaction on submission. Like a node, it does not run the calls, so it accepts transactions that
// will revert. For a sub-block it also accepts a transaction whose fee cannot be paid. Before T12 it accepts used
// nonces, as anvil does.
func admit(cfg Config, head *block, w *world, s *signedTx) error {
	if err := checkSupported(cfg.Fork, s); err != nil {
		return err
	}
	tx := s.tx
	now, baseFee := head.header.Time, cfg.baseFee(head.header)
	switch {
	case tx.ChainID != cfg.ChainID:
		return fmt.Errorf("invalid chain id: transaction is for %d, this chain is %d", tx.ChainID, cfg.ChainID)
	case tx.Sponsored && s.payer == s.sender:
		return fmt.Errorf("fee payer is the sender: %s cannot sponsor itself, sign without a sponsor", s.sender)
	case tx.MaxFeePerGas.LtUint64(baseFee):
		return fmt.Errorf("max fee per gas less than block base fee: have %s, need %d", &tx.MaxFeePerGas, baseFee)
	case tx.MaxPriorityFeePerGas.Gt(&tx.MaxFeePerGas):
		return fmt.Errorf("max priority fee per gas higher than max fee per gas: %s above %s", &tx.MaxPriorityFeePerGas, &tx.MaxFeePerGas)
	case tx.Gas > maxTransactionGas:
		return fmt.Errorf("gas limit %d is above the cap of %d", tx.Gas, maxTransactionGas)
	case tx.Gas < intrinsicGas(s):
		return fmt.Errorf("intrinsic gas too low: have %d, need %d before the first call", tx.Gas, intrinsicGas(s))
	case tx.ValidBefore != 0 && tx.ValidBefore <= now+minTimeLeft:
		return fmt.Errorf("transaction expires too soon: valid_before %d, chain time %d, must be more than %d s later", tx.ValidBefore, now, minTimeLeft)
	case s.expiring() && tx.ValidBefore > now+maxExpiringLifetime(cfg.Fork):
		return fmt.Errorf("expiring-nonce transaction expires too late: valid_before %d, chain time %d, must be at most %d s later", tx.ValidBefore, now, maxExpiringLifetime(cfg.Fork))
	case tx.ValidAfter > now+maxValidAfter:
		return fmt.Errorf("valid_after %d is more than %d s ahead of chain time %d", tx.ValidAfter, maxValidAfter, now)
	}
	token := w.feeToken(s)
	if _, ok := tokenNames[token]; !ok {
		return fmt.Errorf("fee token %s is not a token of this chain", token)
	}
	if s.isSubBlock() {
		return nil
	}
	if next := w.nonce(s.sender, &tx.NonceKey); cfg.Fork == T12 && tx.Nonce < next {
		return fmt.Errorf("nonce too low: next nonce %d, tx nonce %d", next, tx.Nonce)
	}
	need := tempo.Fee(tx.Gas, &tx.MaxFeePerGas)
	if have := w.balance(token, s.payer); have.Lt(need) {
		return fmt.Errorf("insufficient fee token balance: have %s, need %s of %s in %s", have, need, token, s.payer)
	}
	return nil
}

// checkSupported rejects transactions that a node considers malformed, and features that this chain does not implement.
func checkSupported(fork Fork, s *signedTx) error {
	tx := s.tx
	switch {
	case s.kind == tx76.Keychain:
		return unsupported("keychain signatures")
	case tx.KeyAuthorization != nil:
		return unsupported("key authorizations")
	case len(tx.Authorizations) > 0:
		return unsupported("authorization lists")
	case s.expiring() && (tx.Nonce != 0 || tx.ValidBefore == 0):
		return errors.New("nonce key 2^256-1 requires nonce 0 and valid_before")
	case s.isSubBlock() && fork != T3:
		return errNoSubBlocks
	case tx.Nonce == 1<<64-1:
		return fmt.Errorf("nonce has max value: no transaction can follow %d", tx.Nonce)
	case len(tx.Calls) > maxCalls:
		return fmt.Errorf("too many calls: have %d, at most %d", len(tx.Calls), maxCalls)
	}
	for i, call := range tx.Calls {
		switch {
		case call.To == nil && !fork.since(T12):
			return unsupported("contract creation before T12")
		case call.To == nil && i > 0:
			return errors.New("only the first call can create a contract")
		case !call.Value.IsZero():
			return fmt.Errorf("native value transfer not allowed in Tempo mode: call %d has value %s", i, &call.Value)
		case len(call.Input) > maxInput:
			return fmt.Errorf("call %d has an input of %d bytes, at most %d", i, len(call.Input), maxInput)
		}
	}
	return nil
}

func unsupported(what string) error {
	return fmt.Errorf("this development chain does not support %s: use a Tempo node", what)
}
