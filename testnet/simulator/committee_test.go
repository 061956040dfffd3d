package simulator

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
)

// epoch is a committee that is, was or may become active.
type epoch struct {
	committee *fastpay.Committee
	rules     *fastpay.Rules // for signing its payments; they know nothing of its successor
	proposal  common.Hash
	members   []*host              // by signer index
	keys      []ed25519.PrivateKey // by signer index
	active    bool                 // its predecessor has signed the succession
	end       uint64               // the start of the successor, and otherwise the committee's end

	predecessor *epoch
	successor   *epoch // the proposal that is chosen at the newest block, or nil
	void        bool   // it can no longer be chosen
	stored      bool   // a validator has approved the proposal, and has it on its disk
	approved    bool   // a quorum of its predecessor has approved the proposal at some block

	held map[*boot]time.Time // since when validators have certainly held the proposal
}

// addEpoch records a committee. newKeys holds the vote keys that its members do not use yet. mu must be held.
func (w *world) addEpoch(c *fastpay.Committee, newKeys map[*host]ed25519.PrivateKey) *epoch {
	e := &epoch{committee: c, rules: w.rules, members: make([]*host, c.Len()), keys: make([]ed25519.PrivateKey, c.Len()), active: len(w.epochs) == 0, end: c.End()}
	for _, h := range w.order {
		for _, key := range []ed25519.PrivateKey{h.voteKey, newKeys[h]} {
			if key == nil || h.original != nil {
				continue
			}
			if i, member := c.Index(key.Public().(ed25519.PublicKey)); member {
				e.members[i], e.keys[i] = h, key
			}
		}
	}
	w.epochs = append(w.epochs, e)
	return e
}

// epochOf returns the epoch of a committee. mu must be held.
func (w *world) epochOf(id common.Hash) *epoch {
	return w.epochs[slices.IndexFunc(w.epochs, func(e *epoch) bool { return e.committee.ID() == id })]
}

// activeEpoch returns the newest epoch that has begun. mu must be held.
func (w *world) activeEpoch() (active *epoch) {
	for _, e := range w.epochs {
		if e.active {
			active = e
		}
	}
	return active
}

// tolerates reports whether a quorum remains if one more validator is faulty. That is known only for the first
// committee, because a successor replaces the validators that were faulty when it was proposed. mu must be held.
func (w *world) tolerates(h *host) bool {
	first := w.epochs[0]
	return len(w.changing) == 0 && w.activeEpoch() == first && isQuorum(first.committee, func(i int) bool {
		m := first.members[i]
		return m != h && !m.dishonest && m.rolledBack.IsZero()
	})
}

func keyRotation(w *world, _ event, d dice) { w.replaceCommittee(d, 0, 100, false) }

// changeCommittee removes some validators, and may add one.
func (w *world) changeCommittee(d dice, add bool) *epoch { return w.replaceCommittee(d, 25, 0, add) }

// replaceCommittee has the operators choose the next committee, and returns the old one once the new one is active. It
// returns nil if faults have prevented that. Dishonest validators are removed, and one with a restored disk gets a new
// key, as the runbook says.
func (w *world) replaceCommittee(d dice, leavePercent, rotatePercent int, add bool) (old *epoch) {
	if !w.hold(w.changing) {
		return nil
	}
	defer func() { <-w.changing }()
	var (
		staying []*host
		newKeys = make(map[*host]ed25519.PrivateKey)
	)
	w.locked(func() {
		old = w.activeEpoch()
		for _, i := range d.Perm(len(old.members)) {
			if h := old.members[i]; !h.dishonest && (len(staying) == 0 || !d.chance(leavePercent)) {
				if len(staying) == 0 && d.chance(rotatePercent) || !h.rolledBack.IsZero() {
					newKeys[h] = w.newVoteKey(fmt.Sprint(h.name, len(w.epochs)))
				}
				staying = append(staying, h)
			}
		}
	})
	operators := slices.DeleteFunc(w.honest(p2p.RoleValidator), func(h *host) bool { return !slices.Contains(old.members, h) })
	if add {
		h := w.addNewcomer()
		if h.boot() == nil {
			return nil // the run has failed
		}
		staying, operators, newKeys[h] = append(staying, h), append(operators, h), h.voteKey
	}
	w.fundApprovers(staying)
	seats, waver := w.newSeats(d, staying, newKeys), d.chance(50)
	start := chainNow() + w.maxLife + w.seconds(3+w.finalityLag) + 5
	if waver {
		start += w.seconds(3)
	}
	propose := func(delay uint64) *epoch { return w.propose(staying[0], old, start+delay, seats, newKeys) }
	if d.chance(35) { // some peers miss the proposal and the choice
		cut, d := event{number: int(start), length: time.Until(timeOf(start)) / pick[time.Duration](d, 1, 1, 3)}, d.fork()
		w.users.Go(func() { partition(w, cut, d) })
	}
	first := propose(0)
	if first == nil {
		return nil
	}
	if add {
		w.replayWithOutsiders(staying[0], first, newDice(w.seed, 6))
	}
	w.users.Go(func() { w.succeedWithBareQuorum(first) })
	w.vote(d, operators, first, waver, propose)
	if w.hasOperations() && d.chance(70) {
		w.approveOffline(operators, first)
	}
	next := w.awaitChoice(d, old)
	if next == nil || !w.awaitSuccession(next) {
		return nil
	}
	var operating sync.WaitGroup
	for h, key := range newKeys {
		operating.Go(func() { w.installKey(h, key, next) })
	}
	operating.Wait()
	return old
}

// addNewcomer starts a validator that is in no committee yet.
func (w *world) addNewcomer() (h *host) {
	w.locked(func() { h = w.addValidator(fmt.Sprintf("newcomer-%d", len(w.order))) })
	w.enact(patron, transfer(w.feeToken, addressOf(h.account), ample))
	w.operate(h, func() {
		w.powerOff(h) // the end of a crash of all validators may have started it
		w.powerOn(h)
	})
	return h
}

// seating is the members of a proposed committee, with the proofs of their keys.
type seating struct {
	members []netfile.Member
	proofs  map[netfile.Key][]byte
}

func (w *world) newSeats(d dice, members []*host, newKeys map[*host]ed25519.PrivateKey) seating {
	s, heaviest := seating{proofs: make(map[netfile.Key][]byte)}, pick[uint64](d, 1, 4)
	for _, h := range members {
		key := h.boot().voteKey
		if newKeys[h] != nil {
			key = newKeys[h]
		}
		seat := w.seat(h, key, between(d, 1, heaviest))
		if w.hasOperations() {
			seat.Approver = netfile.Address(addressOf(h.approver))
		}
		s.members, s.proofs[seat.Key] = append(s.members, seat), netfile.SignSeat(w.rules.ChainID(), seat, key)
	}
	return s
}

// propose has a validator propose a successor of old. It returns nil if that fails.
func (w *world) propose(h *host, old *epoch, start uint64, seats seating, newKeys map[*host]ed25519.PrivateKey) (e *epoch) {
	w.use(h, func(ctx context.Context, p *testnet.Peer) {
		all := p.Validator.Successions().Network().AllCommittees()
		next := all[len(all)-1]
		next.Epoch, next.Start, next.End, next.Members = old.committee.Epoch()+1, start, start+1<<30, seats.members
		proposal, err := p.Validator.Propose(ctx, next, seats.proofs)
		w.log("%s proposes %d validators from %d on: %v", p.Name, len(next.Members), w.clock(start), errorText(err))
		if err == nil {
			w.locked(func() {
				e = w.addEpoch(proposal.Committee(), newKeys)
				e.proposal, e.predecessor, e.held = proposal.Hash(), old, make(map[*boot]time.Time)
			})
		}
	})
	return e
}

// awaitSuccession waits until a chosen committee is active, and reports whether the run continues.
func (w *world) awaitSuccession(next *epoch) bool {
	w.eventuallyAfterFaults(checkLiveness, 30*time.Second+w.blocks(5), func() string {
		if !slices.ContainsFunc(w.honest(p2p.RoleValidator), func(h *host) bool { return w.knows(h, next) }) {
			return "the chosen committee is not active"
		}
		return ""
	})
	for _, h := range w.honest(p2p.RoleValidator) {
		if next.rules == w.rules && w.knows(h, next) {
			w.use(h, func(_ context.Context, p *testnet.Peer) {
				rules, err := p.Validator.Successions().Network().Now().Rules()
				if w.must(err) {
					w.locked(func() { next.rules, next.active = rules, true })
				}
			})
		}
	}
	w.count("committee changes")
	return w.ctx.Err() == nil
}

// knows reports whether a host's peer is running and holds the succession of a committee.
func (w *world) knows(h *host, e *epoch) (known bool) {
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		p.Replica.Read(func(b *fastpay.Board) { _, known = b.Rules().Committee(e.committee.ID()) })
	})
	return known
}

// installKey restarts a validator with its new vote key once it holds the succession, as the allegro command does.
func (w *world) installKey(h *host, key ed25519.PrivateKey, next *epoch) {
	if key.Equal(h.boot().voteKey) {
		return
	}
	w.eventuallyAfterFaults(checkLiveness, time.Minute, func() string {
		if !w.knows(h, next) {
			return h.name + " has not learned of the new committee"
		}
		return ""
	})
	w.operate(h, func() {
		w.powerOff(h)
		w.locked(func() { h.voteKey = key })
		w.powerOn(h)
		w.count("rotated keys")
	})
}

func errorText(err error) string {
	if err == nil {
		return "done"
	}
	return err.Error()
}
