package orders

import "github.com/allegro-p2p/allegro/fastpay"

// Fetcher is an optional capability of a [Replica] that holds only a part of the network's payments, as a wallet's does.
// Without it, a payment with unknown ancestors waits for a block, and messages may be out of lane order after a restart.
type Fetcher interface {
	// Complete requests the payments that a payment depends on. The Board changes when they arrive.
	Complete(id fastpay.ID)
	// Behind reports whether the wallet is still catching up after being offline. The end of that counts as a change, at the
	// latest with the next block.
	Behind() bool
}

// Saver is an optional capability of a [Replica] that keeps its payments and votes in the book's store. Without it, a
// crash can lose the QCs that the payee needs to settle an accepted payment alone.
type Saver interface {
	// Save writes everything received so far. The store's next sync makes it durable.
	Save() error
}

// noCapability stands in for a capability that the replica lacks.
type noCapability struct{}

func (noCapability) Complete(fastpay.ID) {}
func (noCapability) Behind() bool        { return false }
func (noCapability) Save() error         { return nil }

// resolveCapabilities looks up the replica's optional capabilities and warns about each one that is missing.
func (b *Book) resolveCapabilities() {
	var ok bool
	if b.fetcher, ok = b.cfg.Replica.(Fetcher); !ok {
		b.fetcher = noCapability{}
		logger.Warn("Config.Replica lacks the methods Complete and Behind of orders.Fetcher: missing ancestors of a payment are not fetched")
	}
	if b.saver, ok = b.cfg.Replica.(Saver); !ok {
		b.saver = noCapability{}
		logger.Warn("Config.Replica lacks the method Save of orders.Saver: a crash can lose the QCs that accepted payments depend on")
	}
}
