package validator

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/validator/internal/settle"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/validator")

// Validator is the peer of one committee member. Create it with [New] and run it once.
type Validator struct {
	cfg       Config
	caps      capabilities
	assembly  *peer.Assembly
	replica   *replica.Replica
	node      *p2p.Node
	journal   *journal
	metrics   *metrics
	engine    *engine
	halt      halt
	settler   *settle.Settler
	created   time.Time
	durable   chan ballot    // from the committer to the signer
	evidence  evidenceQueues // from the replica, to publish
	publisher *publisher

	registrations registrations

	missed    missedVotes
	signing   wake.Progress         // of requests to the signer
	signerErr atomic.Pointer[error] // the result of signing the last Head

	election *election // nil if this validator takes no part in committee changes; owned by followChain

	genesis common.Hash
	floor   *guardRecord // the earlier run's pinned block, until the node has reached it; owned by followChain

	chainKnown chan struct{} // closed once the node is known to follow the right chain
	gates      *gates

	lifetime    context.Context // ends when Run returns
	markStopped context.CancelFunc
}

// evidenceQueues hold proofs of equivocation until they are published, because sync does not carry them. Each offence
// is queued once. A payer can produce such proofs for free, so proofs against validators have their own queue.
type evidenceQueues struct{ members, payers chan *fastpay.Evidence }

// maxEvidence bounds each queue.
const maxEvidence = 64

func (p evidenceQueues) queue(e *fastpay.Evidence) chan *fastpay.Evidence {
	if _, member := e.Signer(); member {
		return p.members
	}
	return p.payers
}

// New returns a validator with the state that its store holds. Nothing runs until [Validator.Run].
func New(cfg Config) (*Validator, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	caps, err := resolveCapabilities(&cfg)
	if err != nil {
		return nil, err
	}
	v := &Validator{
		caps:       caps,
		cfg:        cfg,
		metrics:    newMetrics(cfg.Registerer),
		created:    cfg.Now(),
		durable:    make(chan ballot, 4),
		evidence:   evidenceQueues{make(chan *fastpay.Evidence, maxEvidence), make(chan *fastpay.Evidence, maxEvidence)},
		chainKnown: make(chan struct{}),
		gates:      newGates(),
	}
	v.lifetime, v.markStopped = context.WithCancel(context.Background())
	v.halt.signing, v.halt.stopped = v.metrics.signing, make(chan struct{})
	key := cfg.Signer.Key()
	v.assembly, err = peer.Assemble(p2p.RoleValidator, replica.Config{
		Rules: cfg.Rules, Limits: cfg.Board, Chain: cfg.Chain, Store: cfg.Store,
		Now: cfg.Now, Boot: cfg.Boot, Jitter: cfg.Jitter, Registerer: cfg.Registerer, Tracer: cfg.Tracer, VoteKey: key[:],
		OnPayment: v.enqueueFetched,
		OnEvidence: func(e *fastpay.Evidence) {
			select {
			case v.evidence.queue(e) <- e:
			default:
				v.metrics.dropped.WithLabelValues("evidence").Inc()
			}
		},
	})
	if err != nil {
		return nil, err
	}
	v.replica = v.assembly.Replica
	v.journal = newJournal(cfg.Store, v.replica, cfg.Rules, v.paceOf)
	if v.settler, err = newSettler(v); err != nil {
		return nil, fmt.Errorf("validator: %w", err)
	}
	if v.engine, err = newEngine(v); err != nil {
		return nil, fmt.Errorf("validator: %w", err)
	}
	if v.election, err = newElection(&v.cfg, &v.caps, v.journal); err != nil {
		return nil, fmt.Errorf("validator: %w", err)
	}
	node := cfg.Node
	node.ValidatorKey, node.SignHello = key[:], cfg.Signer.SignHello
	v.registrations.final = allRegistered
	if cfg.Rules.LaneKind() == fastpay.VaultLane {
		node.Cosigner, v.registrations.final = cosigner{v}, 0
	}
	if err := v.assembly.Connect(node, v, v); err != nil {
		return nil, err
	}
	v.node = v.assembly.Node
	v.engine.sendRefusals, v.engine.charge = v.node.TellRefusals, v.node.Charge
	v.publisher = &publisher{
		signed: make(chan signedBatch, maxUnpublished), now: cfg.Now, after: time.After,
		sign: v.signBatch, failed: v.halt.set, gossip: v.node.PublishBatch,
	}
	v.registerHealth()
	return v, nil
}

// newEngine returns an engine with the stored votes.
func newEngine(v *Validator) (*engine, error) {
	e := &engine{
		cfg: &v.cfg, replica: v.replica, journal: v.journal, metrics: v.metrics, halted: v.halt.get, stopped: v.halt.stopped, status: v.gates,
		settler: v.settler, accounts: v.caps.accounts, tempoChain: v.caps.tempoChain, mayVote: v.MayVote, missed: &v.missed,
		requests: make(chan request, v.cfg.Limits.Intake),
		updates:  make(chan tempo.Update),
		commits:  make(chan []*fastpay.Promise),
		plenty:   make(chan struct{}),
		signed:   make(chan []fastpay.ID),
		reads:    make(chan readJob, v.cfg.Limits.Intake),
		results:  make(chan []readResult),
		gates:    make(chan gate),
		abstain:  make(chan gate, 1),
		missing:  make(chan missing, v.cfg.Limits.Intake),
		views:    make(chan fastpay.HeadView, 1),
		pool:     newPool(v.cfg.Limits.Pool),
		searches: searches{jobs: make(chan readJob, v.cfg.Limits.Intake), byLane: make(map[fastpay.Lane]readKey)},
		parked:   make(map[readKey][]request),
		signing:  make(map[fastpay.ID][]chan<- p2p.SubmitResult),
	}
	votes := v.replica.TakePromises()
	guard, err := v.journal.guard()
	if err != nil {
		return nil, err
	}
	err = v.replica.Update(func(b *fastpay.Board) {
		for _, s := range v.cfg.seats() {
			state := newSeatState(b, s)
			for _, p := range votes {
				if p.Tx.CommitteeID() == s.committee.ID() {
					state.ledger.Record(p)
					if !b.Stage(p.Tx.ID()).Terminal() {
						v.settler.Restore(s.committee, p.Tx)
					}
					// A stored vote that was never signed and has not expired is signed once the seat may sign.
					signed := b.Voted(p.Tx.ID(), s.index)
					if expiry := p.Tx.Envelope().ValidBefore; !signed && (guard == nil || expiry > guard.Time) {
						state.unsigned = append(state.unsigned, p.Tx)
					}
				}
			}
			e.seats.add(state)
			v.gates.set(s.committee.ID(), state.closed)
		}
	})
	return e, err
}

// Node returns the validator's network node.
func (v *Validator) Node() *p2p.Node { return v.node }

// Replica returns the validator's store of verified payments and votes.
func (v *Validator) Replica() *replica.Replica { return v.replica }

// Halted returns the reason why this validator has permanently stopped signing, or nil.
func (v *Validator) Halted() error { return v.halt.get() }

// Run runs the validator until ctx ends or a component fails. A fault that only prevents signing does not end it: see
// [Validator.Halted].
func (v *Validator) Run(ctx context.Context) error {
	defer v.markStopped()
	tasks := []func(context.Context) error{
		v.engine.run, v.runCommitter, v.runSigner, v.publisher.run, v.publishHeads, v.runEvidence,
		v.followChain, v.runSettler, v.runFetcher, v.runSeats, v.registerCommittees,
	}
	for range v.cfg.Limits.Readers {
		for _, queue := range []chan readJob{v.engine.reads, v.engine.searches.jobs} {
			tasks = append(tasks, func(ctx context.Context) error { return v.engine.runReader(ctx, queue) })
		}
	}
	return v.assembly.Run(ctx, tasks...)
}

// payerProofPause is the time between two published proofs against payers. Anybody can cause them for free, and every
// peer verifies each.
const payerProofPause = 250 * time.Millisecond

// runEvidence publishes the proofs of equivocation that this peer found.
func (v *Validator) runEvidence(ctx context.Context) error {
	payers := v.evidence.payers // nil during a pause
	var resume <-chan time.Time
	for {
		var e *fastpay.Evidence
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e = <-v.evidence.members:
		case e = <-payers:
			payers, resume = nil, time.After(payerProofPause)
		case <-resume:
			payers = v.evidence.payers
			continue
		}
		if err := v.node.PublishEvidence(ctx, e); err != nil && ctx.Err() == nil {
			logger.Warnw("publishing evidence failed", "error", err)
		}
	}
}

// followChain passes chain updates to the Board, the election, the engine and the settler.
func (v *Validator) followChain(ctx context.Context) error {
	if err := v.awaitChain(ctx); err != nil {
		return err
	}
	close(v.chainKnown)
	err := v.cfg.Follower.Run(ctx, func(u tempo.Update) error {
		peer.Advance(v.replica, u)
		ok, err := v.reached(ctx, u.Finalized)
		if err != nil {
			return err
		}
		if !ok {
			v.gates.setChain(errNodeBehind)
			v.engine.announce(u) // the Head reports that this validator does not vote
			return nil
		}
		if err := v.election.follow(ctx, &u); errors.Is(err, replica.ErrStoreFailed) {
			v.halt.set(err) // it still settles payments
		} else if err != nil {
			return err
		}
		guard := guardRecord{Genesis: v.genesis, Number: u.Finalized.Number, Hash: u.Finalized.Hash, Parent: u.Finalized.Parent, Time: u.Finalized.Time}
		if err := v.journal.setGuard(guard); err != nil {
			v.halt.set(fmt.Errorf("the guard record could not be stored: %w", err))
		}
		select {
		case v.engine.updates <- u:
		case <-ctx.Done():
			return ctx.Err()
		}
		v.settler.FollowChain(ctx, &u)
		return nil
	})
	if errors.Is(err, tempo.ErrFinalityViolated) || errors.Is(err, replica.ErrStoreFailed) {
		v.halt.set(err)
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}
