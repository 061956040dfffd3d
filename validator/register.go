package validator

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// A vault settles only the payments of committees that were registered with its function appoint. Validators therefore
// send it each succession, and the next committee votes only once its registration is final (section 11, Committees).

const (
	// registrationPatience is the number of blocks that may omit a call before it is sent again.
	registrationPatience = 2
	// longRegistration is the number of block times after which a missing registration requires an operator.
	longRegistration = 30
	// allAppointed is the value of appointments.final in a network without a vault, where no committee waits.
	allRegistered = math.MaxInt
)

// errUnregistered is the reason why a validator of the next committee does not sign yet.
var errUnregistered = errors.New("the registration of this committee in the vault is not final yet")

// registrations tracks which successions the vault has registered. registerCommittees sets it. Nothing is stored,
// because the chain provides the same state after a restart. It is safe for concurrent use.
type registrations struct {
	mu      sync.Mutex
	final   int   // number of successions, from the first, whose registration is final
	failure error // why the last attempt to register the next one failed, or nil
	changed wake.Broadcast
}

func (a *registrations) get() (final int, changed <-chan struct{}, failure error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.final, a.changed.Next(), a.failure
}

func (a *registrations) set(final int, failure error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.final, a.failure = final, failure
	a.changed.Notify()
}

// awaitRegistration waits until the chain can settle a committee's payments, reporting errUnregistered meanwhile.
func (v *Validator) awaitRegistration(ctx context.Context, c *fastpay.Committee) error {
	// The committee of the network file has index -1. Peers check at startup that the vault knows it.
	index := slices.IndexFunc(v.cfg.Rules.Successions(), func(s *fastpay.Succession) bool { return s.Proposal().Committee().ID() == c.ID() })
	notify := v.engine.gates
	for {
		final, changed, _ := v.registrations.get()
		if index < final {
			return nil
		}
		select {
		case notify <- gate{c.ID(), errUnregistered}:
			notify = nil
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// judgeRegistration returns the health of a validator that waits for the registration of its committee.
func (v *Validator) judgeRegistration(c *fastpay.Committee) health.Finding {
	reason := errUnregistered
	if _, _, failure := v.registrations.get(); failure != nil {
		reason = fmt.Errorf("%w: %w", reason, failure)
	}
	overdue := c.Start() + uint64(longRegistration*v.cfg.Settlement.BlockTime/time.Second)
	if v.latest().Time < overdue || v.cfg.Now().Sub(v.created) < longRecovery {
		return health.Bad(health.Degraded, "wait a few blocks", "this validator does not sign yet: %v", reason)
	}
	return health.Bad(health.Down, "check that at least one validator has fee tokens in its sponsor's account and a chain node that accepts transactions",
		"this validator does not sign: %v", reason)
}

// registerCommittees sends each succession to the vault, in order. It requires no seat and no vote key.
func (v *Validator) registerCommittees(ctx context.Context) error {
	select {
	case <-v.chainKnown: // nothing is sent to an unverified chain
	case <-ctx.Done():
		return ctx.Err()
	}
	for index, _, _ := v.registrations.get(); ; {
		var changed <-chan struct{}
		if v.cfg.Successions != nil {
			changed = v.cfg.Successions.Changed()
		}
		for all := v.cfg.Rules.Successions(); index < len(all); index++ {
			a := registration{v: v, succession: all[index], index: index}
			if err := a.run(ctx); err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// registration is the state of registering one succession with the vault.
type registration struct {
	v          *Validator
	succession *fastpay.Succession
	index      int // among all successions

	due    uint64 // the height of this validator's next call; 0 until a call is known to be necessary
	calls  int
	warned bool
}

// run checks each new block until the registration is final. It fails only if ctx ends.
func (a *registration) run(ctx context.Context) error {
	var latest, final fastpay.Block
	for {
		err := a.v.replica.Wait(ctx, func(b *fastpay.Board) bool {
			changed := b.Latest() != latest || b.Finalized() != final
			latest, final = b.Latest(), b.Finalized()
			return changed
		})
		if err != nil {
			return err
		}
		done, err := a.registeredAt(ctx, final)
		if done {
			logger.Infow("the vault has registered the committee", "epoch", a.succession.Proposal().Committee().Epoch())
			a.v.registrations.set(a.index+1, nil)
			return nil
		}
		if err == nil && latest.Number < a.due {
			continue
		}
		if err == nil {
			err = a.callIfDue(ctx, latest)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && !a.warned {
			a.warned = true
			logger.Warnw("the vault was not told of the new committee, this validator tries again", "error", err)
		}
		a.v.registrations.set(a.index, err)
	}
}

// registeredAt reports whether the vault knows the new committee at a block.
func (a *registration) registeredAt(ctx context.Context, at fastpay.Block) (bool, error) {
	c := a.succession.Proposal().Committee()
	answer, err := a.v.caps.vault.ViewAt(ctx, tempo.Header(at), c.Vault(), vault.EncodeOffice(c.ID()))
	if err != nil {
		return false, fmt.Errorf("querying the vault at block %d: %w", at.Number, err)
	}
	end, _, err := vault.DecodeOffice(answer)
	return err == nil && end != 0, err
}

// callIfDue calls appoint if the newest block lacks the registration and it is this validator's turn.
func (a *registration) callIfDue(ctx context.Context, latest fastpay.Block) error {
	if shown, err := a.registeredAt(ctx, latest); shown || err != nil {
		return err
	}
	if a.due == 0 {
		a.due = latest.Number + a.turn()*registrationPatience
	}
	if latest.Number < a.due {
		return nil
	}
	a.due = latest.Number + registrationPatience
	return a.call(ctx, latest)
}

// turn returns the number of rounds that this validator leaves to others, because every call after the first wastes a
// fee. The first member of the newest committee starts, each round doubles the number of callers, and non-members come
// last.
func (a *registration) turn() uint64 {
	committees, key := a.v.cfg.Rules.Committees(), a.v.cfg.Signer.Key()
	newest := committees[len(committees)-1]
	index, member := newest.Index(key[:])
	if !member {
		index = newest.Len()
	}
	return uint64(bits.Len(uint(index)))
}

// call sends appoint from the sponsor's account. It simulates the call first, because each revert would cost a fee.
func (a *registration) call(ctx context.Context, latest fastpay.Block) error {
	cfg := &a.v.cfg
	predecessor, _ := cfg.Rules.Committee(a.succession.Proposal().Predecessor()) // the rules accepted the succession from it
	contract := predecessor.Vault()
	input, gas := vaultlist.Appointment(predecessor, a.succession)
	_, err := a.v.caps.vault.ViewAt(ctx, tempo.Header(latest), contract, input)
	if err != nil {
		return fmt.Errorf("simulating the call appoint at block %d: %w", latest.Number, err)
	}
	// The tip doubles with each call and then starts over, because the sponsor may be unable to pay the highest one.
	payer := a.v.settler.Payer(a.calls % (tempo.MaxRaise + 1))
	a.calls++
	tx, err := payer.Sign(cfg.Rules.ChainID(), latest.Time, gas, tx76.Call{To: &contract, Input: input})
	if err != nil {
		return err
	}
	if _, err := cfg.Chain.Send(ctx, tx.Encode()); err != nil {
		return fmt.Errorf("sending the call appoint: %w", err)
	}
	return nil
}
