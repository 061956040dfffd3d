package archive

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// entry is an archived payment. It is immutable once it is published.
type entry struct {
	position uint64 // order of arrival, from 1
	record   replica.Record
	// finalAt is when this peer saw the payment become final, or zero.
	finalAt time.Time
	stored  fingerprint // set by [Archive.load] and [commit.put]
}

// entryBytes estimates the size of a stored entry of n bytes, including its index keys.
func entryBytes(n int) uint64 { return uint64(n) + 256 }

// merge combines an entry with the replica's current record. old is nil for a new payment.
func merge(old *entry, now replica.Record, at time.Time) *entry {
	e := &entry{record: now}
	var known replica.Timeline
	if old != nil {
		e.position, e.finalAt, known = old.position, old.finalAt, old.record.Timeline
		// A final outcome never changes. An inclusion that an earlier run saw is kept until the lane has been read from
		// the node again.
		if was := &old.record; was.Final || was.Outcome != nil && now.Outcome == nil && now.Unread {
			e.record.Stage, e.record.Final, e.record.Outcome, e.record.Evidence = was.Stage, was.Final, was.Outcome, was.Evidence
		}
		e.record.Certificates = mergeVotes(old.record.Certificates, now.Certificates)
		if old.record.QC != nil {
			e.record.QC = old.record.QC // any QC would do, but clients have already seen this one
		}
	}
	if e.record.Final && e.finalAt.IsZero() {
		e.finalAt = at
	}
	e.record.Timeline = mergeTimelines(known, now.Timeline, e.record.Stage)
	return e
}

// mergeVotes returns one vote of each signer, in signer order. The Board lacks the known votes if it has evicted the payment
// and received it again.
func mergeVotes(known, now []*fastpay.Certificate) []*fastpay.Certificate {
	votes := slices.Concat(now, known)
	slices.SortStableFunc(votes, func(a, b *fastpay.Certificate) int { return a.Signer() - b.Signer() })
	return slices.CompactFunc(votes, func(a, b *fastpay.Certificate) bool { return a.Signer() == b.Signer() })
}

// mergeTimelines adds this run's events to those of earlier runs. The first occurrence of an event is kept, with the
// latest height that the replica reports for it.
func mergeTimelines(known, now replica.Timeline, stage fastpay.Stage) replica.Timeline {
	all := slices.Concat(known.Events, now.Events)
	events := all[:0]
	for _, e := range all {
		e.At = fromMicros(micros(e.At)) // round to the stored precision
		seen := slices.IndexFunc(events, func(o replica.Event) bool { return o.Kind == e.Kind && o.Signer == e.Signer })
		switch {
		case seen < 0 && e.Kind.Holds(stage):
			events = append(events, e)
		case seen >= 0 && events[seen].At.Equal(e.At):
			events[seen].Height = e.Height
		}
	}
	t := timelineOf(slices.Clip(events), known.NextBlock)
	if !t.QC.IsZero() && t.QC.Equal(fromMicros(micros(now.QC))) { // this run saw the QC form
		t.NextBlock = fromMicros(micros(now.NextBlock))
	}
	return t
}

// timelineOf builds a timeline from its events.
func timelineOf(events []replica.Event, next time.Time) replica.Timeline {
	t := replica.Timeline{Events: events, NextBlock: next, Votes: make(map[int]time.Time)}
	for _, e := range events {
		switch e.Kind {
		case replica.EventFirstSeen:
			t.FirstSeen = e.At
		case replica.EventVote:
			t.Votes[e.Signer] = e.At
		case replica.EventCertified:
			t.QC, t.HeightAtQC = e.At, e.Height
		case replica.EventQueued:
			t.Queued = e.At
		case replica.EventIncluded:
			t.Included = e.At
		case replica.EventFinalized:
			t.Finalized = e.At
		}
	}
	return t
}

// chainTx returns the hash of the chain transaction that executed a payment, if any.
func chainTx(stage fastpay.Stage, o *tx76.Outcome) (common.Hash, bool) {
	if !stage.Executed() {
		return common.Hash{}, false
	}
	return o.TxHash, true
}
