package client

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// longWait is how long a payment may wait for its QC, which usually takes milliseconds.
	slowCertification = 30 * time.Second
	// deadReceiver is the number of attempts after which nobody seems to take a message: they
	// take half a minute.
	maxFailedDeliveries = 6
)

// Health returns how the client is: its own conditions and, if a [peer.Peer] runs it, as [Open] has
// it, those that all peers have.
func (c *Client) Health() []health.Condition { return c.cfg.Health.Conditions() }

// watch registers the conditions that a client has.
func (c *Client) registerHealth() {
	if c.cfg.Health == nil {
		c.cfg.Health = health.New(c.cfg.Now, nil)
	}
	c.cfg.Health.Register("account", c.accountHealth)
	c.cfg.Health.Register("payments", c.paymentsHealth)
	c.cfg.Health.Register("receiver", c.receiverHealth)
	c.cfg.Health.Register("self-settlement", c.settler.health)
	if c.transfers != nil {
		c.cfg.Health.Register("transfers", c.transfers.health)
	}
}

// judgeAccount judges whether anything keeps the wallet from paying from one of its accounts.
func (c *Client) accountHealth(health.Severity) health.Finding {
	if account, id, found := c.firstBlockedAccount(); found {
		return health.Bad(health.Down, fmt.Sprintf("permanently stop the other program or the copy of this home, then run: allegro account resume %s", account),
			"this peer has stopped paying from %s, because another wallet pays from it: payment %s was not made here", account, id)
	}
	var problem string
	c.replica.Read(func(b *fastpay.Board) {
		for _, e := range b.Evidence() {
			if problem == "" {
				problem = c.describeEquivocation(b, e)
			}
		}
	})
	if problem != "" {
		return health.Bad(health.Down, "permanently stop the other program or the copy of this home", "%s", problem)
	}
	return health.Good("no other wallet is known to pay from this client's accounts")
}

// anyRival returns the first of the accounts that somebody else pays from, and a payment of that one.
func (c *Client) firstBlockedAccount() (account common.Address, id fastpay.ID, found bool) {
	c.Rival(c.address) // which looks for those of all accounts
	c.guard.mu.Lock()
	defer c.guard.mu.Unlock()
	for a, payment := range c.guard.found {
		if c.accounts.signer(a) != nil && (!found || a.Cmp(account) < 0) {
			account, id, found = a, payment, true
		}
	}
	return account, id, found
}

// convicted says what it means that one of the accounts has signed two payments for one slot, until
// both have expired.
func (c *Client) describeEquivocation(b *fastpay.Board, e *fastpay.Evidence) string {
	if _, member := e.Signer(); member {
		return ""
	}
	one, other := e.Payments()
	until := max(one.Envelope().ValidBefore, other.Envelope().ValidBefore)
	if until <= b.Finalized().Time || c.accounts.signer(one.Sender()) == nil {
		return ""
	}
	return fmt.Sprintf("%s has signed two payments for one slot, %s and %s, so its next payments may be blocked until chain time %d: two programs use its key, or a copy of this home is running", one.Sender(), one.ID(), other.ID(), until)
}

// judgePayments judges whether own payments wait for their votes for long.
func (c *Client) paymentsHealth(health.Severity) health.Finding {
	open := c.sender.Unfinished()
	for _, p := range open {
		t, held := c.replica.Timeline(p.Tx.ID())
		if waits := c.cfg.Now().Sub(t.FirstSeen); held && waits > slowCertification {
			return health.Bad(health.Degraded, fmt.Sprintf("do not pay again, the payment is retried automatically; for the cause, run: allegro why %s", p.Tx.ID()),
				"payment %s has been waiting for votes for %s", p.Tx.ID(), waits.Round(time.Second))
		}
	}
	return health.Good("no payment has been waiting long for votes: %d pending", len(open))
}

// judgeReceiver judges whether somebody takes the messages about accepted payments.
func (c *Client) receiverHealth(health.Severity) health.Finding {
	if c.cfg.Deliverer == nil {
		return health.Good("order delivery is not configured")
	}
	if gone := c.orders.Gone(); gone != nil {
		return health.Bad(health.Degraded, "if [delivery] in config.toml names the wrong receiver, change it and restart; if the receiver works again, send it the undelivered messages with allegro orders redeliver --missed",
			"messages about accepted payments are no longer sent: %v", gone)
	}
	if n, problem := c.orders.Untaken(maxFailedDeliveries); n > 0 {
		return health.Bad(health.Degraded, "fix the receiver that [delivery] in config.toml names: nothing is lost, and delivery is retried",
			"%d messages about accepted payments are undelivered: %s", n, problem)
	}
	return health.Good("messages about accepted payments are being delivered")
}
