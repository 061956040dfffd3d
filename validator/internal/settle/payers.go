package settle

import (
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
)

// maxPayers bounds the number of remembered payers.
const maxPayers = 16_384

// payers counts the votes for each payer's payments within an hour.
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

// allow reports whether a payer's limit covers another payment, and counts the payment if it does.
func (p *payers) allow(payer common.Address, now time.Time) bool { return p.of(payer).AllowN(now, 1) }
