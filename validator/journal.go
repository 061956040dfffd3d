package validator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// ErrOtherChain means that the node follows a different chain than the one on which the store's votes are based.
// Payments would be checked against the wrong balances.
var ErrOtherChain = errors.New("the node follows a different chain than this validator's store: use the right node, or a new home directory with a new committee")

// guardRecord ties a store to its chain (section 4.4, rollback guard).
type guardRecord struct {
	Genesis common.Hash
	Number  uint64
	Hash    common.Hash
	Parent  common.Hash
	Time    uint64
}

// journal is the durable record of a validator's votes. Signed roots are never deleted, so an own vote under an unknown
// root proves that the disk was rolled back. It is safe for concurrent use, but only one goroutine may call append.
type journal struct {
	store   *replica.Store
	replica *replica.Replica
	rules   *fastpay.Rules
	rounds  map[common.Hash]round // the last round of each committee; owned by the caller of append
	pace    func(committee common.Hash) pace
}

func newJournal(store *replica.Store, r *replica.Replica, rules *fastpay.Rules, pace func(common.Hash) pace) *journal {
	return &journal{store: store, replica: r, rules: rules, rounds: make(map[common.Hash]round), pace: pace}
}

// voteSet holds votes under one Merkle root.
type voteSet struct {
	ids      []fastpay.ID // ascending
	root     common.Hash
	payments []*fastpay.Tx // in any order
}

// ballot holds the votes of one sync for one committee.
type ballot struct {
	voteSet
	committee common.Hash
	round     round // the gossip round, up to and including this ballot
}

// append makes recorded votes and their dependencies durable with one sync. After an error the votes may or may not be
// on disk, so the caller must stop signing.
func (j *journal) append(promises []*fastpay.Promise, now time.Time) ([]ballot, error) {
	var ballots []ballot
	for _, p := range promises {
		i := slices.IndexFunc(ballots, func(b ballot) bool { return b.committee == p.Tx.CommitteeID() })
		if i < 0 {
			i = len(ballots)
			ballots = append(ballots, ballot{committee: p.Tx.CommitteeID()})
			ballots[i].ids, ballots[i].payments = make([]fastpay.ID, 0, len(promises)), make([]*fastpay.Tx, 0, len(promises))
		}
		ballots[i].ids = append(ballots[i].ids, p.Tx.ID())
		ballots[i].payments = append(ballots[i].payments, p.Tx)
	}
	w := j.store.NewWrite()
	for i := range ballots {
		committee, known := j.rules.Committee(ballots[i].committee)
		if !known {
			return nil, fmt.Errorf("recording votes: committee %s does not belong to this network", ballots[i].committee)
		}
		root, err := committee.BatchRoot(ballots[i].ids)
		if err != nil {
			return nil, fmt.Errorf("recording votes: %w", err)
		}
		ballots[i].root = root
		r, err := j.rounds[ballots[i].committee].with(&ballots[i], committee, now, j.pace(committee.ID()))
		if err != nil {
			return nil, fmt.Errorf("recording votes: %w", err)
		}
		j.rounds[ballots[i].committee], ballots[i].round = r, r
		for _, root := range []common.Hash{root, r.root} {
			if err := w.Set(append([]byte{storekey.ValidatorSigned}, root[:]...), nil); err != nil {
				return nil, fmt.Errorf("recording votes: %w", err)
			}
		}
	}
	return ballots, j.replica.Commit(w)
}

// has reports whether the store contains an own vote under the given root.
func (j *journal) has(id fastpay.ID, root common.Hash) (bool, error) {
	for _, key := range [][]byte{append([]byte{storekey.ValidatorSigned}, root[:]...), append([]byte{storekey.ValidatorVote1}, id[:]...)} {
		if value, err := j.store.Get(key); value != nil || err != nil {
			return value != nil, err
		}
	}
	return false, nil
}

// guard returns the guard record, or nil in a new store.
func (j *journal) guard() (*guardRecord, error) {
	rec := new(guardRecord)
	if found, err := j.getRecord(storekey.ValidatorGuard, rec); !found || err != nil {
		return nil, err
	}
	return rec, nil
}

// setGuard stores the guard record. The next synced commit makes it durable.
func (j *journal) setGuard(rec guardRecord) error {
	return j.setRecord(storekey.ValidatorGuard, &rec, false)
}

// getRecord reads the single record under a prefix.
func (j *journal) getRecord(prefix byte, into any) (found bool, err error) {
	value, err := j.store.Get([]byte{prefix})
	if value == nil || err != nil {
		return false, err
	}
	if err := rlp.DecodeBytes(value, into); err != nil {
		return false, fmt.Errorf("store is damaged: record %c: %w", prefix, err)
	}
	return true, nil
}

// setRecord writes the single record under a prefix.
func (j *journal) setRecord(prefix byte, record any, sync bool) error {
	value, err := rlp.EncodeToBytes(record)
	if err != nil {
		return fmt.Errorf("encoding record %c: %w", prefix, err)
	}
	w := j.store.NewWrite()
	if err := w.Set([]byte{prefix}, value); err != nil {
		return err
	}
	return j.store.Commit(w, sync)
}

// keepProposal syncs a proposal to disk.
func (j *journal) keepProposal(p *fastpay.Proposal) error {
	committee, hash := p.Predecessor(), p.Hash()
	key := slices.Concat([]byte{storekey.ValidatorProposal}, committee[:], hash[:])
	if value, err := j.store.Get(key); value != nil || err != nil {
		return err
	}
	w := j.store.NewWrite()
	if err := w.Set(key, p.Encode()); err != nil {
		return err
	}
	return j.store.Commit(w, true)
}

// proposals visits the stored proposals for a committee's successor.
func (j *journal) proposals(committee common.Hash, visit func(raw []byte) error) error {
	return j.store.Each(append([]byte{storekey.ValidatorProposal}, committee[:]...), func(_, value []byte) error { return visit(slices.Clone(value)) })
}
