package devchain

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// claimsAtOnce is how many signatures one goroutine checks.
const claimsAtOnce = 16

// claims are the signatures that contracts ask about while a block is executed. Checking them is most of a vault's work,
// and nearly all are good. So execution goes on as if they were, while other processors check them. A block with a bad
// one is executed again without this.
type claims struct {
	waiting  []claim
	checkers sync.WaitGroup
	bad      atomic.Bool
}

type claim struct {
	signer    common.Address
	digest    common.Hash
	signature []byte
}

func (c *claims) add(signer common.Address, digest common.Hash, signature []byte) {
	if c.waiting = append(c.waiting, claim{signer, digest, bytes.Clone(signature)}); len(c.waiting) == claimsAtOnce {
		some := c.waiting
		c.waiting = nil
		c.checkers.Go(func() { c.check(some) })
	}
}

func (c *claims) check(some []claim) {
	for _, one := range some {
		if signer, kind, err := tx76.Recover(one.digest, one.signature); err != nil || kind == tx76.Keychain || signer != one.signer {
			c.bad.Store(true)
		}
	}
}

// hold waits until all are checked, and reports whether all are good.
func (c *claims) hold() bool {
	c.check(c.waiting)
	c.checkers.Wait()
	return !c.bad.Load()
}
