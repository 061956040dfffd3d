package testnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/holiman/uint256"
)

// HopAmount is the amount of each payment of a scene, in token units.
const HopAmount = 10 * Dollar

const (
	// inclusionBlocks is the number of blocks that a scene waits for inclusion, in addition to one block per payment.
	inclusionBlocks = 4
	// inclusionGrace is additional time for a busy machine.
	inclusionGrace = 10 * time.Second
)

// InclusionLimit returns how long a scene waits for its payments to be included. It grows with their number, because on
// a chain that does not keep the order of submission each payment needs its own block.
func InclusionLimit(payments int, blockTime time.Duration) time.Duration {
	return time.Duration(inclusionBlocks+payments)*blockTime + inclusionGrace
}

// maxBurst is the longest that a scene waits for further blocks of a burst.
const maxBurst = 50 * time.Millisecond

// AwaitBurst waits for blocks that appear together with one that was just seen, for at most a tenth of the block time.
// Tempo's development node often shows two blocks at once. Both exist before the scene's first payment, so the scene
// must start after the second.
func AwaitBurst(ctx context.Context, blockTime time.Duration) error {
	if err := wake.Sleep(ctx, min(blockTime/10, maxBurst)); err != nil {
		return fmt.Errorf("waiting for a block: %w", err)
	}
	return nil
}

// SceneDriver operates the clients of a [Scene], which it identifies by name. [Network] drives clients in this process,
// and package processes drives them with the allegro command.
type SceneDriver interface {
	// AwaitEdge waits until a client sees a new block and its burst (see [AwaitBurst]), and returns the height.
	AwaitEdge(ctx context.Context, client string) (uint64, error)
	// Height returns the newest height that a client is known to have seen.
	Height(client string) uint64
	// Pay makes a hop's payment, and sets its ID, Submitted and Parents.
	Pay(ctx context.Context, hop *Hop) error
	// Await waits until a payment has reached a stage at a client, and updates the hop with the payee's view. A
	// timeout of 0 selects the driver's default.
	Await(ctx context.Context, client string, hop *Hop, stage fastpay.Stage, timeout time.Duration) error
	// VerifyQC makes a client verify the QC of a payment using only the committee, and returns the QC.
	VerifyQC(ctx context.Context, client string, hop *Hop) (*fastpay.QC, error)
	// Balance returns a client's balance at the latest block.
	Balance(ctx context.Context, client string) (uint256.Int, error)
	// Blocks returns the blocks that a client has seen since the scene's edge.
	Blocks(client string, res *Result) []replica.BlockSeen
}

// Scene is the reference scenario: right after a block, each client pays the next one $10 as soon as it holds the QC of
// the payment to itself. The scene passes if every QC forms before the next block and the chain executes all payments.
type Scene struct {
	Driver  SceneDriver
	Clients []string
	// Accounts are the clients' balances at the start. If it is nil, the final balances are not checked.
	Accounts  []Account
	BlockTime time.Duration
	Now       func() time.Time
	// Report receives the events, one at a time.
	Report func(Event)
	// TakeBack, if it is not nil, makes the first payer try to take its money back before the block.
	TakeBack *TakeBack

	// Only a [Network] shares gate and takeBacks with its validators and pages.
	gate      *batchGate
	takeBacks *takeBacks
	result    *Result
	last      string // the last client
}

// Play runs the scene. An error means that the scene could not be run. A failed payment is reported in the Result.
func (s *Scene) Play(ctx context.Context) (*Result, error) {
	if len(s.Clients) < 2 {
		return nil, errors.New("testnet: a scene requires at least two clients")
	}
	if len(s.Accounts) > len(s.Clients) {
		return nil, errors.New("testnet: the scene has more accounts than clients")
	}
	s.gate, s.takeBacks = cmp.Or(s.gate, new(batchGate)), cmp.Or(s.takeBacks, new(takeBacks))
	s.last = s.Clients[len(s.Clients)-1]
	edge, err := s.Driver.AwaitEdge(ctx, s.last)
	if err != nil {
		return nil, err
	}
	openGate := s.gate.shut(ctx)
	defer openGate()
	s.result = &Result{Verdict: Failed, Start: s.Now(), Edge: edge}
	s.Report(Event{Kind: EventEdge, At: s.result.Start, Height: edge})
	for i := range len(s.Clients) - 1 {
		if err := s.pay(ctx, i); err != nil {
			return s.finish(ctx, err)
		}
	}
	qcs, err := s.verify(ctx)
	if err != nil {
		return s.finish(ctx, err)
	}
	if s.TakeBack == nil {
		openGate()
		return s.finish(ctx, s.awaitIncluded(ctx))
	}
	if err := s.tryTakeBack(ctx, qcs); err != nil {
		return nil, fmt.Errorf("taking the money back: %w", err)
	}
	return s.finish(ctx, s.endTakeBack(ctx, openGate))
}

// pay makes the i-th payment and waits until the payee holds its QC.
func (s *Scene) pay(ctx context.Context, i int) error {
	hop := &Hop{Name: fmt.Sprintf("T%d", i+1), From: s.Clients[i], To: s.Clients[i+1], Amount: *uint256.NewInt(HopAmount)}
	s.result.Hops = append(s.result.Hops, hop)
	if err := s.Driver.Pay(ctx, hop); err != nil {
		return fmt.Errorf("%s: %w", hop.Name, err)
	}
	s.Report(Event{Kind: EventSubmitted, At: hop.Submitted, Hop: hop, Height: s.Driver.Height(hop.From)})
	if err := s.await(ctx, hop.To, hop, fastpay.StageAccepted, 0); err != nil {
		return err
	}
	s.Report(Event{Kind: EventAccepted, At: hop.Accepted, Hop: hop, Height: s.Driver.Height(hop.To)})
	if err := s.await(ctx, hop.To, hop, fastpay.StageCertified, 0); err != nil {
		return err
	}
	s.Report(Event{Kind: EventCertified, At: hop.Certified, Hop: hop, Height: s.Driver.Height(hop.To)})
	return nil
}

func (s *Scene) await(ctx context.Context, client string, hop *Hop, stage fastpay.Stage, timeout time.Duration) error {
	if err := s.Driver.Await(ctx, client, hop, stage, timeout); err != nil {
		return fmt.Errorf("%s was not %s at %s: %w", hop.Name, stage, client, err)
	}
	return nil
}

// verify makes every client except the payer verify each QC that it holds. The last client must hold all of them, and
// verify returns its copies.
func (s *Scene) verify(ctx context.Context) (qcs []*fastpay.QC, err error) {
	for _, hop := range s.result.Hops {
		if err := s.await(ctx, s.last, hop, fastpay.StageCertified, 0); err != nil {
			return nil, err
		}
		for _, client := range s.Clients {
			if client == hop.From {
				continue
			}
			qc, err := s.Driver.VerifyQC(ctx, client, hop)
			if err == nil {
				hop.VerifiedBy = append(hop.VerifiedBy, client)
			}
			if client != s.last {
				continue
			}
			if err != nil {
				return nil, fmt.Errorf("QC of %s at %s: %w", hop.Name, client, err)
			}
			qcs, hop.Fee = append(qcs, qc), qc.Tx().Fee()
		}
	}
	s.Report(Event{Kind: EventVerified, At: s.Now(), Height: s.Driver.Height(s.last), Checked: qcs})
	return qcs, nil
}

// awaitIncluded waits until the last client and the payee have seen each payment in a block.
func (s *Scene) awaitIncluded(ctx context.Context) error {
	limit := InclusionLimit(len(s.result.Hops), s.BlockTime)
	for i, hop := range s.result.Hops {
		for _, client := range slices.Compact([]string{s.last, hop.To}) {
			if err := s.await(ctx, client, hop, fastpay.StageIncluded, limit); err != nil {
				return err
			}
		}
		if i == 0 {
			s.Report(Event{Kind: EventBlock, At: hop.NextBlock, Hop: hop, Height: hop.HeightAtQC + 1})
		}
		s.Report(Event{Kind: EventIncluded, At: s.Now(), Hop: hop, Height: hop.Included})
	}
	return nil
}

// tryTakeBack sends the first payer's attempts, and records them for the pages and for [Network.RenewPayer].
func (s *Scene) tryTakeBack(ctx context.Context, qcs []*fastpay.QC) error {
	t, first := s.TakeBack, s.result.Hops[0]
	err := t.Try(ctx, s.result.Hops, qcs)
	if t.exiting {
		s.takeBacks.change(func(state *takeBackState) {
			state.payment, state.attempts, state.exiting, state.remainder = first.ID, nil, addressOf(t.Key), nil
			for _, a := range t.sent {
				state.attempts = append(state.attempts, Attempt{How: a.How, ChainTx: a.ChainTx})
			}
		})
	}
	if err == nil {
		s.Report(Event{Kind: EventTakeBack, At: s.Now(), Hop: first, Height: s.Driver.Height(s.last)})
	}
	return err
}

// endTakeBack lets the validators settle, and records the outcomes of the attempts.
func (s *Scene) endTakeBack(ctx context.Context, openGate func()) error {
	// Batches that have missed blocks raise their tip and could overtake the attempts.
	if s.Driver.Height(s.last) > s.result.Edge {
		if err := s.TakeBack.await(ctx); err != nil {
			return err
		}
	}
	openGate()
	if err := s.awaitIncluded(ctx); err != nil {
		return err
	}
	err := s.TakeBack.End(ctx, s.result)
	s.takeBacks.change(func(state *takeBackState) { state.attempts = slices.Clone(s.result.Attempts) })
	return err
}

// finish reads the balances and sets the verdict. failure is the reason why the scene failed, or nil.
func (s *Scene) finish(ctx context.Context, failure error) (*Result, error) {
	res := s.result
	if failure != nil {
		res.Reason = failure.Error()
	}
	res.Blocks = s.Driver.Blocks(s.last, res)
	for i, client := range s.Clients[:len(s.Accounts)] {
		have, err := s.Driver.Balance(ctx, client)
		if err != nil {
			return res, fmt.Errorf("reading the balance of %s: %w", client, err)
		}
		res.Balances = append(res.Balances, Balance{client, have, res.ExpectedBalance(s.Accounts, i)})
	}
	res.Judge()
	return res, nil
}
