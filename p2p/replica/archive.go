package replica

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// Archive stores the final payments that a Board evicts. Its methods must be safe for concurrent use.
type Archive interface {
	// HasFinal reports whether the archive holds a final payment. If withQC is set, a peer can supply its QC, and the archive
	// may return false in order to receive that.
	HasFinal(id fastpay.ID, withQC bool) (bool, error)
	// MaxAge returns the age beyond which the archive has pruned payments or would prune them.
	MaxAge() (time.Duration, error)
}

// SetArchive makes catch-ups fetch the final payments that an archive lacks. Without one, a full Board fetches no final
// payments. A wallet's history is its archive: see [Replica.Watch].
func (r *Replica) SetArchive(a Archive) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.archive = a
}

// repairArchive catches up with a validator if this peer has an archive. Digests cover only open payments, and a payment can be
// final before a repair has found its lost votes.
func (r *Replica) repairArchive(ctx context.Context, network Network, validator p2p.PeerInfo) error {
	r.mu.Lock()
	archive := r.archive
	r.mu.Unlock()
	if archive == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	return r.CatchUp(ctx, network, validator)
}

// fetchUnarchived fetches the listed final payments that the archive lacks, such as those of an outage. It does not
// import the history of a wallet, which may be older than the chain node's receipts.
func (r *Replica) fetchUnarchived(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, final []p2p.SyncName) error {
	r.mu.Lock()
	archive, now := r.archive, chainTime(r.board.Finalized().Time)
	r.mu.Unlock()
	if archive == nil || peer.Role == p2p.RoleClient {
		return nil
	}
	var ids []fastpay.ID
	for _, name := range final {
		has, err := archive.HasFinal(name.ID, name.State&p2p.SyncCertified != 0)
		if err != nil {
			return err
		}
		if !has {
			ids = append(ids, name.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	maxAge, err := archive.MaxAge()
	if err != nil {
		return err
	}
	// A name does not show a payment's age, so the pruned ones are removed from the responses.
	pruned := func(item p2p.SyncItem) bool {
		return now.Sub(time.UnixMicro(int64(r.estimatedCreation(item.Tx)))) > maxAge
	}
	return r.fetchIDs(ctx, filteredNetwork{network, pruned}, peer, kind, ids)
}

// FetchArchived requests the payments that the Board lacks from one connected aggregator after another. Aggregators keep
// final payments for much longer than validators, but a catch-up lists only the recent ones.
func (r *Replica) FetchArchived(ctx context.Context, network Network, ids []fastpay.ID) error {
	var errs []error
	for part := range slices.Chunk(ids, p2p.MaxSyncItems) {
		aggregators := slices.DeleteFunc(Greeted(network), func(p p2p.PeerInfo) bool { return p.Role != p2p.RoleAggregator })
		_, err := r.fetchInTurn(ctx, network, aggregators, kindIDs, func() (lack fastpay.Lack) {
			r.Read(func(b *fastpay.Board) {
				lack.IDs = slices.DeleteFunc(slices.Clone(part), func(id fastpay.ID) bool { _, held := b.Tx(id); return held })
			})
			return lack
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// filteredNetwork removes items from the responses of a Network.
type filteredNetwork struct {
	Network
	remove func(p2p.SyncItem) bool
}

// Sync implements [Network].
func (n filteredNetwork) Sync(ctx context.Context, peer p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	resp, err := n.Network.Sync(ctx, peer, req)
	resp.Items = slices.DeleteFunc(resp.Items, n.remove)
	return resp, err
}

// HasFinal implements [Archive] for payments that are not on the Board. They have been booked, so a QC would come too late. It
// does not require the replica's lock.
func (p *history) HasFinal(id fastpay.ID, _ bool) (bool, error) {
	position, err := p.positionOf(id)
	return position != 0, err
}

// MaxAge implements [Archive]. The history is permanent.
func (p *history) MaxAge() (time.Duration, error) { return math.MaxInt64, nil }
