package devchain

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

var (
	selectorVerify  = selectorFor("verify(address,bytes32,bytes)")
	selectorRecover = selectorFor("recover(bytes32,bytes)")

	errInvalidFormat    = revertFor("InvalidFormat()")
	errInvalidSignature = revertFor("InvalidSignature()")
)

// callVerifier runs a call of the signature verifier precompile (TIP-1020).
func (f frame) callVerifier(input []byte) ([]byte, error) {
	if err := f.gas.charge(gasVerify); err != nil {
		return nil, err
	}
	args, at := arguments(input), 0
	switch selectorOf(input) {
	case selectorRecover:
	case selectorVerify:
		if f.deferred != nil {
			f.deferred.add(args.address(0), args.word(1), args.bytes(2))
			return encodeBool(true), nil
		}
		at = 1
	default:
		return nil, errUnknownFunction(tempo.SignatureVerifier, input)
	}
	signer, kind, err := tx76.Recover(args.word(at), args.bytes(at+1))
	switch {
	case err != nil:
		return nil, errInvalidSignature
	case kind == tx76.Keychain:
		return nil, errInvalidFormat
	case at == 0:
		return common.LeftPadBytes(signer[:], 32), nil
	}
	return encodeBool(signer == args.address(0)), nil
}

const checksPerGoroutine = 16

// deferredChecks verifies in the background the signatures that contracts check during a block. Verification is most of
// a vault's work and nearly always succeeds, so execution continues as if every signature were valid. If one is
// invalid, the block is executed again with immediate checks.
type deferredChecks struct {
	waiting  []signatureCheck
	checkers sync.WaitGroup
	bad      atomic.Bool
}

type signatureCheck struct {
	signer    common.Address
	digest    common.Hash
	signature []byte
}

func (c *deferredChecks) add(signer common.Address, digest common.Hash, signature []byte) {
	if c.waiting = append(c.waiting, signatureCheck{signer, digest, bytes.Clone(signature)}); len(c.waiting) == checksPerGoroutine {
		some := c.waiting
		c.waiting = nil
		c.checkers.Go(func() { c.check(some) })
	}
}

func (c *deferredChecks) check(some []signatureCheck) {
	for _, one := range some {
		if signer, kind, err := tx76.Recover(one.digest, one.signature); err != nil || kind == tx76.Keychain || signer != one.signer {
			c.bad.Store(true)
		}
	}
}

// allValid waits for all checks and reports whether they passed.
func (c *deferredChecks) allValid() bool {
	c.check(c.waiting)
	c.checkers.Wait()
	return !c.bad.Load()
}
