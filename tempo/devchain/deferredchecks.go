package devchain

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// claimsAtOnce is how many signatures one goroutine checks.
const checksPerGoroutine = 16

// claims are the signatures that contracts ask about while a block is executed. Checking them is most of a vault's work,
// and nearly all are good. So execution goes on as if they were, while other processors check them. A block with a bad
// one is executed again without this.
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

// hold waits until all are checked, and reports whether all are good.
func (c *deferredChecks) allValid() bool {
	c.check(c.waiting)
	c.checkers.Wait()
	return !c.bad.Load()
}
