package p2p

import (
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// SyncKind is the type of a sync request.
type SyncKind uint8

const (
	// SyncIDs requests payments by tx id.
	SyncIDs SyncKind = 1
	// SyncLane requests a lane's payments in ascending order, starting at a slot.
	SyncLane SyncKind = 2
	// SyncAccount requests the payments that an account sent or received.
	SyncAccount SyncKind = 3
	// SyncSince requests the payments that changed at the responder after a cursor. The request may wait for a change.
	SyncSince SyncKind = 4
	// SyncDigests requests one digest per bucket of lanes.
	SyncDigests SyncKind = 5
	// SyncBucket requests the payments in one bucket of lanes.
	SyncBucket SyncKind = 6
	// SyncNames requests the ids and states of payments (see [SyncName]), for some accounts or for all. The requester
	// then fetches the missing payments by id.
	SyncNames SyncKind = 7
	// SyncBucketNames requests the ids and states of the payments in some buckets of lanes.
	SyncBucketNames SyncKind = 8
)

// Limits of the sync stream (docs/formats.md).
const (
	// MaxSyncItems limits the ids in a request and the items in a response. Fewer items may fit; see [MaxSyncIDs].
	MaxSyncItems = 256
	// MaxSyncBytes limits an encoded response, so that all concurrent sync streams of a node hold a few hundred MiB at
	// worst.
	MaxSyncBytes = wire.MaxSyncBytes
	// MaxSyncCursor limits a cursor, which is opaque to the requester. It fits a few integers or a database key.
	MaxSyncCursor = 64
	// MaxSyncWait limits how long a SyncSince request may wait. Middleboxes drop connections that are idle for longer.
	MaxSyncWait = 30 * time.Second
	// SyncBuckets is the number of digests in a response to SyncDigests. The first byte of a lane's id selects its
	// bucket.
	SyncBuckets = 256
	// MaxSyncNames limits the names in a response. Each takes 33 bytes.
	MaxSyncNames = 8192
	// MaxSyncAccounts limits the accounts in a request.
	MaxSyncAccounts = 512
)

// SyncRequest requests verified payments and votes from a peer. Fields that do not apply to its Kind must be zero.
type SyncRequest struct {
	Kind    SyncKind
	IDs     []fastpay.ID   // SyncIDs: 1 to MaxSyncItems tx ids
	Lane    common.Hash    // SyncLane: the lane's id
	FromSeq uint64         // SyncLane: the first slot to return
	Account common.Address // SyncAccount
	Cursor  []byte         // kinds with a Limit, except SyncLane: Next of the previous response; empty to start
	Limit   int            // all kinds except SyncIDs and SyncDigests: 1 to MaxSyncItems items, or 1 to MaxSyncNames names
	Wait    time.Duration  // SyncSince: how long to wait for a change, in whole seconds up to MaxSyncWait
	Bucket  uint8          // SyncBucket: the first byte of the lane ids

	Accounts []common.Address // SyncNames: at most MaxSyncAccounts; empty for all accounts
	Buckets  []uint8          // SyncBucketNames: the first bytes of the lane ids, strictly ascending
}

// SyncResponse is the response to a [SyncRequest].
type SyncResponse struct {
	Items   []SyncItem
	Next    []byte        // cursor after the last item; empty if the kind has no cursor
	More    bool          // more items are available now, after Next or after the last slot
	Digests []common.Hash // SyncDigests only: SyncBuckets digests
	Names   []SyncName    // SyncNames and SyncBucketNames only

	// Dropped counts the payments and certificates that [Node.Sync] removed because they were invalid or not requested.
	Dropped int
	// Leaves counts the leaves of the Merkle trees that a [Responder] built for the certificates. It is not sent. The node
	// charges the requester for this work.
	Leaves int
}

// SyncItem is a payment with the responder's votes, rejections and stage for it.
type SyncItem struct {
	Tx           *fastpay.Tx
	Certificates []*fastpay.Certificate
	Rejects      []fastpay.Reject // the responder's own rejections, at most 16; they prove nothing
	Stage        fastpay.Stage    // the responder's view: a hint, never a proof
}

// SyncName is the id and state of a payment that the responder holds.
type SyncName struct {
	ID    fastpay.ID
	State SyncState
}

// SyncState is a bit set that describes a payment at the responder. Unknown bits are ignored.
type SyncState uint8

const (
	// SyncCertified means that the responder holds the payment's QC.
	SyncCertified SyncState = 1
	// SyncFinal means that the payment is final on the chain.
	SyncFinal SyncState = 2
)

// returnsNames reports whether the response has names instead of items.
func (k SyncKind) returnsNames() bool { return k == SyncNames || k == SyncBucketNames }

// check returns an error for the first violation of the protocol in r.
func (r *SyncRequest) check() error {
	if r.Kind < SyncIDs || r.Kind > SyncBucketNames {
		return fmt.Errorf("sync request of kind %d is unknown", r.Kind)
	}
	paged, limit := r.Kind != SyncIDs && r.Kind != SyncDigests, MaxSyncItems
	if r.Kind.returnsNames() {
		limit = MaxSyncNames
	}
	switch {
	case r.Kind == SyncIDs && (len(r.IDs) == 0 || len(r.IDs) > MaxSyncItems):
		return fmt.Errorf("sync request has %d tx ids, must have 1 to %d", len(r.IDs), MaxSyncItems)
	case paged && (r.Limit < 1 || r.Limit > limit):
		return fmt.Errorf("sync request has a limit of %d, must be 1 to %d", r.Limit, limit)
	case len(r.Accounts) > MaxSyncAccounts:
		return fmt.Errorf("sync request has %d accounts, must have at most %d", len(r.Accounts), MaxSyncAccounts)
	case r.Kind == SyncBucketNames && !ascending(r.Buckets):
		return fmt.Errorf("sync request has buckets %d: the list must be non-empty and strictly ascending", r.Buckets)
	case len(r.Cursor) > MaxSyncCursor:
		return fmt.Errorf("sync cursor has %d bytes, must have at most %d", len(r.Cursor), MaxSyncCursor)
	case r.Wait < 0 || r.Wait > MaxSyncWait || r.Wait%time.Second != 0:
		return fmt.Errorf("sync request has a wait of %s, must be whole seconds and at most %s", r.Wait, MaxSyncWait)
	}
	return r.checkUnused()
}

// ascending reports whether buckets is non-empty and strictly ascending.
func ascending(buckets []uint8) bool {
	for i := 1; i < len(buckets); i++ {
		if buckets[i-1] >= buckets[i] {
			return false
		}
	}
	return len(buckets) > 0
}

// checkUnused rejects fields that do not apply to the kind, so that each request has one encoding.
func (r *SyncRequest) checkUnused() error {
	cursor := r.Kind == SyncAccount || r.Kind == SyncSince || r.Kind == SyncBucket || r.Kind.returnsNames()
	for _, f := range []struct {
		name string
		set  bool
		used bool
	}{
		{"ids", len(r.IDs) != 0, r.Kind == SyncIDs},
		{"lane", r.Lane != common.Hash{}, r.Kind == SyncLane},
		{"from_seq", r.FromSeq != 0, r.Kind == SyncLane},
		{"account", r.Account != common.Address{}, r.Kind == SyncAccount},
		{"cursor", len(r.Cursor) != 0, cursor},
		{"limit", r.Limit != 0, cursor || r.Kind == SyncLane},
		{"wait_seconds", r.Wait != 0, r.Kind == SyncSince},
		{"bucket", r.Bucket != 0, r.Kind == SyncBucket},
		{"accounts", len(r.Accounts) != 0, r.Kind == SyncNames},
		{"buckets", len(r.Buckets) != 0, r.Kind == SyncBucketNames},
	} {
		if f.set && !f.used {
			return fmt.Errorf("sync request of kind %d must not set %s", r.Kind, f.name)
		}
	}
	return nil
}

func (r *SyncRequest) maxItems() int {
	switch r.Kind {
	case SyncIDs:
		return len(r.IDs)
	case SyncDigests, SyncNames, SyncBucketNames:
		return 0
	default:
		return r.Limit
	}
}

// matches reports whether tx is a valid item of the response to r.
func (r *SyncRequest) matches(tx *fastpay.Tx) bool {
	switch r.Kind {
	case SyncIDs:
		return slices.Contains(r.IDs, tx.ID())
	case SyncLane:
		return tx.LaneID() == r.Lane && tx.Seq() >= r.FromSeq
	case SyncAccount:
		return tx.Sender() == r.Account || tx.Recipient() == r.Account
	case SyncBucket:
		return tx.LaneID()[0] == r.Bucket
	default:
		return true
	}
}

// String returns the kind's metric label.
func (k SyncKind) String() string {
	if k < SyncIDs || k > SyncBucketNames {
		return "unknown"
	}
	return [...]string{"ids", "lane", "account", "since", "digests", "bucket", "names", "bucket_names"}[k-SyncIDs]
}
