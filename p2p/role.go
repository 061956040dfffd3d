package p2p

import "fmt"

// Role is a peer's function in the network (section 2). It is sent in the hello and affects limits, but never validity.
type Role string

const (
	// RoleValidator votes for payments and serves submit requests.
	RoleValidator Role = "validator"
	// RoleClient is a wallet: it signs payments, collects votes and assembles QCs.
	RoleClient Role = "client"
	// RoleAggregator stores all verified payments and serves them to readers.
	RoleAggregator Role = "aggregator"
)

func (r Role) check() error {
	switch r {
	case RoleValidator, RoleClient, RoleAggregator:
		return nil
	default:
		return fmt.Errorf("role %q is unknown: use %s, %s or %s", string(r), RoleValidator, RoleClient, RoleAggregator)
	}
}

// label returns the metric label of a role. Unknown roles share one label, because a peer can claim any string.
func (r Role) label() string {
	if r.check() != nil {
		return "other"
	}
	return string(r)
}
