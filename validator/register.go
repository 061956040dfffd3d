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

// A vault settles payments of those committees alone that were appointed in it. So validators hand it each succession, and
// the successor votes once a final block has that (section 11, Committees).

const (
	// appointPatience is how many blocks may leave a call out before another one is made.
	registrationPatience = 2
	// longAppointment is how many block times an appointment may take before an operator has to look.
	longRegistration = 30
	// allAppointed is the value of appointments.final in a network without a vault, where no committee waits.
	allRegistered = math.MaxInt
)

// errUnappointed is why a member of a successor does not sign yet.
var errUnregistered = errors.New("the registration of this committee in the vault is not final yet")

// appointments tell how far the vault has followed the successions. The goroutine of runAppointer sets them. Nothing is
// stored: the chain tells it again after a restart. Safe for concurrent use.
type registrations struct {
	mu      sync.Mutex
	final   int   // so many successions, from the first on, are in a final block
	failure error // why this validator last failed to hand over the next one; nil if it did not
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

// awaitAppointment returns once the chain can settle what a committee certifies, and says until then why its seat is closed.
func (v *Validator) awaitRegistration(ctx context.Context, c *fastpay.Committee) error {
	// The committee of the network file has place -1: peers check at their start that the vault knows it.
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

// judgeAppointment judges a validator that waits for the appointment of its committee.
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

// runAppointer hands the vault each succession in turn, until ctx ends. It needs no seat and no vote key for that.
func (v *Validator) registerCommittees(ctx context.Context) error {
	select {
	case <-v.chainKnown: // nothing is sent to a chain that is not ours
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

// appointment is one succession on its way into the vault.
type registration struct {
	v          *Validator
	succession *fastpay.Succession
	index      int // among all successions

	due    uint64 // the block from which this validator calls next; 0 until it has seen that a call is needed
	calls  int
	warned bool
}

// run looks at each new block until a final one has the successor. The error is ctx's.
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

// shownBy reports whether the vault knows the successor at a block.
func (a *registration) registeredAt(ctx context.Context, at fastpay.Block) (bool, error) {
	c := a.succession.Proposal().Committee()
	answer, err := a.v.caps.vault.ViewAt(ctx, tempo.Header(at), c.Vault(), vault.EncodeOffice(c.ID()))
	if err != nil {
		return false, fmt.Errorf("querying the vault at block %d: %w", at.Number, err)
	}
	end, _, err := vault.DecodeOffice(answer)
	return err == nil && end != 0, err
}

// offer calls appoint if the newest block lacks the successor and it is this validator's turn.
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

// turn is how many rounds this validator leaves to others, since every call but the first is paid for in vain. The first
// member of the newest committee begins, each round doubles those who call, and who is no member comes last.
func (a *registration) turn() uint64 {
	committees, key := a.v.cfg.Rules.Committees(), a.v.cfg.Signer.Key()
	newest := committees[len(committees)-1]
	index, member := newest.Index(key[:])
	if !member {
		index = newest.Len()
	}
	return uint64(bits.Len(uint(index)))
}

// call sends appoint from the sponsor's account, unless the vault would refuse it: that would cost a fee each time.
func (a *registration) call(ctx context.Context, latest fastpay.Block) error {
	cfg := &a.v.cfg
	predecessor, _ := cfg.Rules.Committee(a.succession.Proposal().Predecessor()) // the rules have the succession from it
	contract := predecessor.Vault()
	input, gas := vaultlist.Appointment(predecessor, a.succession)
	_, err := a.v.caps.vault.ViewAt(ctx, tempo.Header(latest), contract, input)
	if err != nil {
		return fmt.Errorf("simulating the call appoint at block %d: %w", latest.Number, err)
	}
	// The tip doubles with each call and then begins anew, since the sponsor may be unable to pay the highest.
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
