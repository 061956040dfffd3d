package p2p

import (
	"fmt"
	"math"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"golang.org/x/time/rate"
)

// Rate is a token bucket for the requests of one peer.
type Rate struct {
	PerSecond rate.Limit
	Burst     int
}

// sourcePeers is the number of peers whose rates of requests one IP address may use together.
const sourcePeers = 16

// limiter returns the budget for the requests of a protocol.
func (n *Node) limiter(input string, r Rate) *quota.Budget {
	return n.guard.NewBudget(input, quota.Rate{PerSecond: min(float64(r.PerSecond), math.MaxInt32), Burst: float64(r.Burst), Peers: sourcePeers})
}

// Charge records that a peer has gossiped a payment that gets no vote. While a peer or its address exceeds its allowance,
// the node drops its gossip. Validators and configured peers are exempt.
func (n *Node) Charge(from PeerID) { n.budgets.Gossip.Charge(from, 1) }

// Overload names the input that the node is continuously refusing or delaying because its senders exceed their limits.
// It returns "" if there is none.
func (n *Node) Overload() string { return n.guard.Overload() }

// Limits holds a node's local limits and timeouts. Peers with different values remain compatible; the limits that
// determine validity are in package fastpay.
type Limits struct {
	// Queue is the length of the gossip validation queue and of each peer's outbound queue. A full queue drops
	// messages. Pubsub's default of 32 loses messages at a fifth of the rate that two cores can verify. In the worst
	// case a queue holds 1,024 messages of 256 KiB, or 256 MiB; a message of 64 payments has about 16 KiB.
	Queue int

	// DialTimeout limits one dial. The default allows for two intercontinental round trips and one lost packet.
	DialTimeout time.Duration
	// RedialMin is the first delay between two dials of a peer. A restarted validator is back within a second or two.
	RedialMin time.Duration
	// RedialMax caps the delay, which doubles with each redial. A longer delay would keep peers apart after a partition
	// for longer than payments take.
	RedialMax time.Duration

	// HelloTimeout, SubmitTimeout and SyncTimeout limit one request. A sync request's Wait is added to SyncTimeout. A
	// validator answers a submit after one disk sync; the rest is for the network and for queueing under load.
	HelloTimeout  time.Duration
	SubmitTimeout time.Duration
	SyncTimeout   time.Duration
	// DrainTimeout is how long a stopping node waits for open submit requests.
	DrainTimeout time.Duration

	// HelloRate limits each peer. It allows one hello per new connection, with a margin for reconnects.
	HelloRate Rate
	// SubmitRate limits each peer. The default allows 500 single payments a second; a faster sender puts up to 64
	// payments into one request.
	SubmitRate Rate
	// SyncRate limits each peer. A replica fetches a backlog 256 items per request.
	SyncRate Rate

	// ConnLow and ConnHigh are the connection manager's watermarks. At ConnHigh connections, unknown peers are refused,
	// and unprotected connections older than ConnGrace are closed until ConnLow remain. Validators and configured peers
	// are protected. By default a wallet allows few other peers, and other roles as many as the machine supports. See
	// [Limits.SetConnections].
	ConnLow, ConnHigh int
	ConnGrace         time.Duration
}

// DefaultLimits returns the default limits of a role.
func DefaultLimits(role Role) Limits {
	l := Limits{
		Queue:         1024,
		DialTimeout:   5 * time.Second,
		RedialMin:     time.Second,
		RedialMax:     10 * time.Second,
		HelloTimeout:  5 * time.Second,
		SubmitTimeout: 10 * time.Second,
		SyncTimeout:   10 * time.Second,
		DrainTimeout:  2 * time.Second,
		HelloRate:     Rate{PerSecond: 1, Burst: 10},
		SubmitRate:    Rate{PerSecond: 500, Burst: 1000},
		SyncRate:      Rate{PerSecond: 50, Burst: 100},
		ConnGrace:     30 * time.Second,
	}
	l.SetConnections(transport.Capacity())
	if role == RoleClient {
		l.ConnLow, l.ConnHigh = 8, 16
	}
	return l
}

func (l *Limits) validate() error {
	for _, d := range []struct {
		name  string
		value time.Duration
	}{
		{"dial timeout", l.DialTimeout}, {"redial minimum", l.RedialMin}, {"redial maximum", l.RedialMax},
		{"hello timeout", l.HelloTimeout}, {"submit timeout", l.SubmitTimeout}, {"sync timeout", l.SyncTimeout},
		{"drain timeout", l.DrainTimeout}, {"connection grace", l.ConnGrace},
	} {
		if d.value <= 0 {
			return fmt.Errorf("p2p: %s is %s: it must be positive", d.name, d.value)
		}
	}
	for _, r := range []struct {
		name  string
		value Rate
	}{{"hello rate", l.HelloRate}, {"submit rate", l.SubmitRate}, {"sync rate", l.SyncRate}} {
		if r.value.PerSecond <= 0 || r.value.Burst < 1 {
			return fmt.Errorf("p2p: %s of %g per second, burst %d, rejects every request: both must be positive", r.name, float64(r.value.PerSecond), r.value.Burst)
		}
	}
	switch {
	case l.Queue < 1:
		return fmt.Errorf("p2p: queue length is %d: it must be positive", l.Queue)
	case l.RedialMax < l.RedialMin:
		return fmt.Errorf("p2p: redial maximum %s is below the minimum %s", l.RedialMax, l.RedialMin)
	case l.ConnLow < 1 || l.ConnHigh <= l.ConnLow:
		return fmt.Errorf("p2p: connection watermarks are %d and %d: ConnLow must be positive and below ConnHigh", l.ConnLow, l.ConnHigh)
	}
	return nil
}

// SetConnections sets the number of connections that a node allows in addition to validators and configured peers. New
// peers do not displace connected ones, because a displaced wallet would only reconnect.
func (l *Limits) SetConnections(n int) { l.ConnLow, l.ConnHigh = n-1, n }
