package health

import "time"

const (
	// LateBlocks is the number of block times after which a certified payment is late. Settlement normally takes one or two.
	LateBlocks = 15
	// stalledBlocks is the number of block times without any settlement after which a backlog is no longer draining.
	stalledBlocks = 30
	// graceBlocks is the number of block times that even a short-lived payment may take.
	graceBlocks = 5
)

// Backlog describes the certified payments that a peer holds and no block has executed.
type Backlog struct {
	Payments int
	Oldest   string        // tx id; empty if no payment is known to be waiting
	Age      time.Duration // age of the oldest payment
	Left     time.Duration // time until its deadline; not positive once that has passed
	Stalled  time.Duration // the part of Age during which no certified payment was executed
}

// Unsettled checks a backlog. It is degraded when its oldest payment is late. It is down when nothing settles, or when
// that payment has used a quarter of its time.
func Unsettled(b Backlog, blockTime time.Duration) Finding {
	if b.Oldest == "" {
		return Good("no certified payment is waiting for a block")
	}
	measured := Good("certified payment %s has waited %s for a block and has %s until its deadline; %d wait in all",
		b.Oldest, b.Age.Round(time.Second), max(b.Left, 0).Round(time.Second), b.Payments)
	remedy := "check that the validators' chain nodes accept transactions and that their sponsors are funded: allegro why " + b.Oldest
	switch {
	case b.Stalled >= stalledBlocks*blockTime, b.Age >= graceBlocks*blockTime && 3*b.Age >= b.Left:
		return Bad(Down, remedy, "%s", measured.Text)
	case b.Age >= LateBlocks*blockTime:
		return Bad(Degraded, remedy, "%s", measured.Text)
	}
	return measured
}
