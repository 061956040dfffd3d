package quota

// Costs of work, in approximate microseconds of processor time. They are counted, not measured, because a measurement
// would charge honest peers for a busy machine.
const (
	// CostRefusal is a payment that gets no vote: its signature, its storage and a read from the chain node.
	CostRefusal = 250
	// CostUnfunded replaces it for a payment without funds, which a wallet does not sign. It exceeds the work, because a
	// full request delays all other payments while it is decided.
	CostUnfunded = 2_500
	// CostItem is a payment or a certificate in a response, or a lookup in the store.
	CostItem = 4
	// CostSignature is a note or a note key that is verified and stored.
	CostSignature = 50
	// CostFrame is a frame of the follow stream, without its accounts.
	CostFrame = 100
)

// Budgets holds a node's limits on work. Each input has its own, so that refused payments do not slow down a wallet's sync.
type Budgets struct {
	Submit, Sync, Notes, Follow *Budget
	// Fetch limits the payments without votes that this node fetches from a peer.
	Fetch *Budget
	// Gossip counts worthless payments, and other messages by their size.
	Gossip *Budget
	// NoteKeys limits an address to an eighth of the stored note keys, and as many again in 18 hours.
	NoteKeys *Budget
}

// NewBudgets returns the budgets of a node.
func (g *Guard) NewBudgets() Budgets {
	work := Rate{PerSecond: 20_000, Burst: 100_000, Peers: 2}
	return Budgets{
		Submit: g.NewBudget("submit", work), Sync: g.NewBudget("sync", work), Notes: g.NewBudget("notes", work),
		Follow: g.NewBudget("follow", work), Fetch: g.NewBudget("fetch", work),
		Gossip:   g.NewBudget("gossip", Rate{PerSecond: 16, Burst: 256, Peers: 2}),
		NoteKeys: g.NewBudget("notes", Rate{PerSecond: 1, Burst: 65_536, Peers: 1}),
	}
}
