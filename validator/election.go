package validator

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// election reads from the chain which committee the operators of the last committee choose as the next one (section
// 4.8). The goroutine that follows the chain owns it, so no vote is based on a block whose approvals were not read.
type election struct {
	cfg   *Config
	book  *succession.Book
	caps  *capabilities
	store *journal

	committee common.Hash       // whose successor is elected; zero if this validator is not a member
	election  *fastpay.Election // state of that election
	read      uint64            // the last block whose approvals were read
	saved     uint64            // the value of read in the store
	seen      uint64            // the finalized block of the last update
	signed    common.Hash       // the proposal for which this validator has signed a succession vote
	scan      approvalScan      // of the blocks after read

	failure atomic.Pointer[error] // the last error while follow retries, or nil; any goroutine may load it
}

// electionRecord is the stored form of an election.
type electionRecord struct {
	Committee common.Hash
	Read      uint64
	State     fastpay.ElectionState
}

// newElection restores the election from the store. It returns nil if committee changes are disabled.
func newElection(cfg *Config, caps *capabilities, store *journal) (*election, error) {
	if cfg.Successions == nil || caps.memos == nil {
		return nil, nil
	}
	e := &election{cfg: cfg, book: cfg.Successions, caps: caps, store: store}
	e.book.WantProposals()
	return e, e.begin()
}

// begin starts or resumes the election of the last committee's successor, if this validator is a member.
func (e *election) begin() error {
	last := e.book.Last()
	e.committee, e.election, e.read, e.saved, e.signed = common.Hash{}, nil, 0, 0, common.Hash{}
	e.scan = approvalScan{pager: e.caps.memos, token: common.Address(e.book.Network().Fees.FeeToken), account: fastpay.ApprovalAddress(last.ID())}
	key := e.cfg.Signer.Key()
	if _, member := last.Index(key[:]); !member {
		return nil
	}
	var rec electionRecord
	found, err := e.store.getRecord(storekey.ValidatorElection, &rec)
	if err != nil {
		return err
	}
	if !found || rec.Committee != last.ID() {
		rec = electionRecord{}
	}
	e.committee, e.read, e.saved = last.ID(), rec.Read, rec.Read
	e.election = fastpay.NewElection(last, e.book.Network().Approvers(last.ID()), e.cfg.Rules.MaxLife(), rec.State)
	e.book.Approved(e.election.State().Approvals)
	if err := e.store.proposals(last.ID(), e.book.Keep); err != nil {
		return err
	}
	e.book.Choose(e.election.Chosen())
	return nil
}

// follow reads the approvals up to an update's finalized block. It retries until that succeeds, and meanwhile votes are
// based on an older block. It fails only if the store fails or ctx ends.
func (e *election) follow(ctx context.Context, u *tempo.Update) error {
	if e == nil {
		return nil
	}
	if e.committee != e.book.Last().ID() {
		if err := e.begin(); err != nil {
			return err
		}
	}
	last := e.book.Last()
	if e.committee == (common.Hash{}) || u.Finalized.Time < last.Start() || u.Finalized.Number <= e.read {
		return nil
	}
	defer e.failure.Store(nil)
	for attempt := 1; ; attempt++ {
		err := e.readTo(ctx, u)
		switch {
		case err == nil:
			return e.signSuccession(ctx, u.Finalized)
		case ctx.Err() != nil || errors.Is(err, errStore):
			return errors.Join(err, ctx.Err())
		case e.committee != e.book.Last().ID():
			return e.follow(ctx, u) // the other validators have completed the change
		case e.read == 0 && attempt > maxHistory && !errors.Is(err, tempo.ErrUnreachable) && !errors.Is(err, errNoProposal):
			logger.Errorw("the chain node lacks the logs since the start of this epoch: earlier approvals are skipped, and this validator relies on the other validators' succession votes",
				"block", u.Finalized.Number, "error", err)
			e.read = u.Finalized.Number
			e.scan.skipTo(e.read)
		case attempt == 1:
			logger.Warnw("reading the operators' approvals failed: this validator votes on the state of an older block until it succeeds",
				"block", u.Finalized.Number, "error", err)
		}
		e.failure.Store(&err)
		if err := wake.Wait(ctx, e.book.Changed(), chainRetry); err != nil {
			return err
		}
	}
}

// maxHistory is the number of attempts to read the logs of a whole epoch.
const maxHistory = 5

// errNoProposal means that the approvals cannot be applied yet. Unlike missing logs, it is no reason to skip them.
var errNoProposal = errors.New("which this validator has not received yet")

// errStore marks a failure of the store, as opposed to the node.
var errStore = errors.New("the election could not be stored")

// readTo applies the approvals up to an update's finalized block.
func (e *election) readTo(ctx context.Context, u *tempo.Update) (err error) {
	followed := e.read == e.seen && e.read > 0
	e.seen = u.Finalized.Number
	if followed && !u.MayName(e.scan.account) {
		e.read = u.Finalized.Number
		if e.read < e.saved+maxUnsaved {
			return nil
		}
		return e.save(false)
	}
	if e.read > 0 {
		e.scan.next = max(e.scan.next, e.read+1)
	} else if e.scan.next == 0 {
		if e.scan.next, err = e.firstBlockAt(ctx, e.book.Last().Start(), u.Finalized); err != nil {
			return err
		}
	}
	for {
		if err := e.scan.fill(ctx, u.Finalized.Number); err != nil {
			return err
		}
		if err := e.applyScanned(); err != nil || e.read >= u.Finalized.Number {
			return err
		}
	}
}

// applyScanned applies and stores the approvals of all blocks that the scan has read.
func (e *election) applyScanned() error {
	changed := e.scan.count > 0
	if err := e.scan.drain(e.apply); err != nil {
		return err
	}
	e.read = e.scan.next - 1
	if err := e.save(changed); err != nil {
		return err
	}
	e.book.Choose(e.election.Chosen())
	return nil
}

// apply applies the approvals of one block. It changes nothing if they require a proposal that has not arrived.
func (e *election) apply(block approvalBlock) error {
	chosen, absent := e.election.Read(block.time, block.approvals, e.book.Proposal)
	if absent != (common.Hash{}) {
		return fmt.Errorf("operators have approved proposal %s, %w", absent, errNoProposal)
	}
	e.read = block.number
	e.book.Approved(e.election.State().Approvals)
	if chosen != nil {
		logger.Infow("the operators have chosen the next committee", "proposal", chosen.Hash(), "start", chosen.Committee().Start())
	}
	return nil
}

// save stores the election. A choice must be synced before it is announced.
func (e *election) save(sync bool) error {
	if sync { // approved proposals must survive a restart
		for _, p := range e.book.Proposals() {
			if len(e.book.ApprovedBy(p.Hash())) == 0 {
				continue
			}
			if err := e.store.keepProposal(p); err != nil {
				return fmt.Errorf("%w: %w", errStore, err)
			}
		}
	}
	if err := e.store.setRecord(storekey.ValidatorElection, &electionRecord{e.committee, e.read, e.election.State()}, sync); err != nil {
		return fmt.Errorf("%w: %w", errStore, err)
	}
	e.saved = e.read
	return nil
}

// maxUnsaved is the maximum number of blocks without approvals that are read again after a restart.
const maxUnsaved = 1000

// firstBlockAt returns the number of the first block with at least the given time, or that of final if there is none.
func (e *election) firstBlockAt(ctx context.Context, time uint64, final tempo.Header) (uint64, error) {
	below, at := uint64(0), final.Number // at has reached the time, or is final
	for below < at {
		middle := below + (at-below)/2
		h, err := e.cfg.Chain.HeaderByNumber(ctx, middle)
		if err != nil {
			return 0, err
		}
		if h.Time < time {
			below = middle + 1
		} else {
			at = middle
		}
	}
	return at, nil
}

// signSuccession signs the succession vote for the chosen committee once its epoch has started.
func (e *election) signSuccession(ctx context.Context, final tempo.Header) error {
	p := e.election.Chosen()
	if p == nil || e.caps.signSuccession == nil || final.Time < p.Committee().Start() || e.signed == p.Hash() {
		return nil
	}
	key := e.cfg.Signer.Key()
	index, _ := e.book.Last().Index(key[:])
	signature, err := e.caps.signSuccession(ctx, p)
	if err != nil {
		logger.Errorw("signing the succession failed: the other validators must sign it", "error", err)
		return nil
	}
	e.signed = p.Hash()
	return e.book.Say(p.Hash(), fastpay.Word{Signer: uint64(index), Signature: signature})
}

// Successions returns [Config.Successions].
func (v *Validator) Successions() *succession.Book { return v.cfg.Successions }

// Propose proposes the next committee for the operators to approve with [Validator.Approve]. proofs holds the
// signatures with which new vote keys accept their seats; see [fastpay.Seat].
func (v *Validator) Propose(ctx context.Context, next netfile.Committee, proofs map[netfile.Key][]byte) (*fastpay.Proposal, error) {
	if v.cfg.Successions == nil {
		return nil, errNoSuccessions
	}
	if v.caps.successions == nil {
		return nil, errors.New("proposing a committee: Config.Signer is not a validator.SuccessionSigner (SignSuccession, SignProposal)")
	}
	last, key := v.cfg.Successions.Last(), v.cfg.Signer.Key()
	index, member := last.Index(key[:])
	if !member {
		return nil, fmt.Errorf("proposing a committee: %w of the current epoch", ErrNoSeat)
	}
	committee, seats, err := v.cfg.Successions.Network().Propose(next, proofs)
	if err != nil {
		return nil, err
	}
	content := fastpay.ProposalContent(last, committee, seats)
	signature, err := v.caps.successions.SignProposal(ctx, content)
	if err != nil {
		return nil, err
	}
	if err := v.cfg.Successions.Propose(fastpay.NewProposal(content, index, signature)); err != nil {
		return nil, err
	}
	return v.cfg.Successions.Proposal(fastpay.ProposalDigest(content)), nil
}

var errNoSuccessions = errors.New("this validator takes no part in committee changes: Config.Successions is nil")
