package client

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// slowCertification is the wait for a QC after which a payment counts as stuck. A QC normally takes milliseconds.
	slowCertification = 30 * time.Second
	// maxFailedDeliveries is the number of failed attempts after which the receiver counts as down. They take half a
	// minute.
	maxFailedDeliveries = 6
)

// Health returns the client's health conditions. If a [peer.Peer] runs the client, as it does after [Open], they
// include the conditions that all roles share.
func (c *Client) Health() []health.Condition { return c.cfg.Health.Conditions() }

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

// accountHealth fails if one of the accounts cannot pay.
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

// firstBlockedAccount returns the lowest account from which another wallet has paid, and that wallet's payment.
func (c *Client) firstBlockedAccount() (account common.Address, id fastpay.ID, found bool) {
	c.Rival(c.address) // scans for all accounts
	c.guard.mu.Lock()
	defer c.guard.mu.Unlock()
	for a, payment := range c.guard.found {
		if c.accounts.signer(a) != nil && (!found || a.Cmp(account) < 0) {
			account, id, found = a, payment, true
		}
	}
	return account, id, found
}

// describeEquivocation describes evidence that one of the accounts has signed two payments for one slot. It returns ""
// for other evidence, and once both payments have expired.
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

// paymentsHealth fails if an own payment has been waiting long for votes.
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

// receiverHealth fails if the messages about accepted payments cannot be delivered.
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
