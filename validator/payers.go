package validator

import (
	"errors"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
)

// maxPayers bounds the memory of sponsored payers.
const maxPayers = 16_384

// errPayerLimit tells that a payer has to wait for a sponsor.
var errPayerLimit = errors.New("the payer has used up the payments that this member sponsors within an hour")

// payers counts what is sponsored for each payer within an hour. The settler does that where money is in ordinary
// accounts. In a vault the engine does, before it votes: a payer who had used up the hour could otherwise get
// certificates that no member settles. nil allows everything.
type payers struct {
	perHour int
	limits  *lru.Cache[common.Address, *rate.Limiter]
}

func newPayers(perHour int) (*payers, error) {
	limits, err := lru.New[common.Address, *rate.Limiter](maxPayers)
	if err != nil {
		return nil, fmt.Errorf("sponsored payers: %w", err)
	}
	return &payers{perHour, limits}, nil
}

func (p *payers) of(payer common.Address) *rate.Limiter {
	limit, ok := p.limits.Get(payer)
	if !ok {
		limit = rate.NewLimiter(rate.Limit(float64(p.perHour)/time.Hour.Seconds()), p.perHour)
		p.limits.Add(payer, limit)
	}
	return limit
}

// allows reports whether another payment of a payer would be sponsored.
func (p *payers) allows(payer common.Address, now time.Time) bool {
	return p == nil || p.of(payer).TokensAt(now) >= 1
}

// allow does the same, and counts the payment.
func (p *payers) allow(payer common.Address, now time.Time) bool {
	return p == nil || p.of(payer).AllowN(now, 1)
}
