package request

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
)

// Errors of [Payer.Check].
var (
	ErrOtherNetwork = errors.New("the payment request is for another network")
	ErrOwnAccount   = errors.New("the payment request asks an account to pay itself")
	ErrUnknownAsset = errors.New("the payment request asks for a token that the network file does not list")
	ErrExpired      = errors.New("the payment request has expired")
)

// Payer holds the payer's data that a request is checked against.
type Payer struct {
	Network   common.Hash // digest of its network file
	Account   common.Address
	Assets    []common.Address // listed in its network file
	ChainTime uint64           // time of the latest finalized block, in seconds; 0 if unknown
	Clock     uint64           // local time, in Unix seconds
}

// Check returns an error if p must not pay r. A request expires by chain time. The local clock is checked too, because
// the latest finalized block lags behind.
func (p *Payer) Check(r *Request) error {
	switch {
	case r.Network != p.Network:
		return fmt.Errorf("%w: its network digest is %s, but this network's is %s", ErrOtherNetwork, r.Network, p.Network)
	case r.Payee == p.Account:
		return fmt.Errorf("%w: %s is the paying account", ErrOwnAccount, p.Account)
	case !slices.Contains(p.Assets, r.Asset):
		return fmt.Errorf("%w: %s", ErrUnknownAsset, r.Asset)
	case r.Expires == 0:
		return nil
	case p.ChainTime >= r.Expires:
		return expired(r, "chain time", p.ChainTime)
	case p.Clock >= r.Expires:
		return expired(r, "this machine's clock", p.Clock)
	}
	return nil
}

func expired(r *Request, clock string, now uint64) error {
	return fmt.Errorf("%w: it was valid until %s, and it is now %s according to %s: ask the payee for a new one", ErrExpired, Time(r.Expires), Time(now), clock)
}

// Time formats Unix seconds as RFC 3339 in UTC.
func Time(seconds uint64) string {
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}
