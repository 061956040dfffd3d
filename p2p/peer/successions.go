package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"
)

const (
	// handoverInterval is how often peers are polled during a committee change.
	handoverInterval = 250 * time.Millisecond
	// maxPollInterval is the longest interval at other times.
	maxPollInterval = 30 * time.Second
	// pollPeers is the number of peers in one poll.
	pollPeers = 16
)

// openSuccessions adds the committees stored in the database to those of the network file.
func (p *Peer) openSuccessions() (err error) {
	if p.Rules, err = p.File.Rules(); err != nil {
		return err
	}
	p.File = p.File.Following(p.Rules)
	p.Successions = succession.New(p.File, p.Rules, p.saveSuccession)
	return p.Store.Each([]byte{storekey.PeerSuccession}, func(_, raw []byte) error {
		stored, err := fastpay.ProposalOf(raw)
		if err == nil && slices.ContainsFunc(p.Rules.Successions(), func(s *fastpay.Succession) bool { return s.Proposal().Hash() == stored.Hash() }) {
			return nil // the file has it too
		}
		s, err := p.File.ParseSuccession(p.Successions.Last(), slices.Clone(raw))
		if err == nil {
			err = p.Rules.Succeed(s)
		}
		if err != nil {
			return fmt.Errorf("the network file contradicts the committee changes that this peer has stored; restore the previous file: %w", err)
		}
		return nil
	})
}

// saveSuccession stores a succession durably. It also exports it to a file, for commands that run while the peer is
// stopped.
func (p *Peer) saveSuccession(s *fastpay.Succession) error {
	key := binary.BigEndian.AppendUint64([]byte{storekey.PeerSuccession}, s.Proposal().Committee().Epoch())
	if err := p.Store.Put(map[string][]byte{string(key): s.Encode()}, true); err != nil {
		return err
	}
	if err := p.exportSuccessions(append(p.Rules.Successions(), s)); err != nil {
		logger.Warnw("cannot write the successions file: offline commands will not see the new committee", "error", err)
	}
	return nil
}

// exportSuccessions writes the file that [netfile.File.Continue] reads.
func (p *Peer) exportSuccessions(all []*fastpay.Succession) (err error) {
	path := p.FS.PathJoin(p.Dir, netfile.SuccessionsName)
	f, err := p.FS.Create(path+".new", vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	for _, s := range all {
		if _, err := fmt.Fprintf(f, "0x%x\n", s.Encode()); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	return p.FS.Rename(path+".new", path)
}

// followSuccessions polls other peers for the next committee, and joins each new one. The polls run in g.
func (p *Peer) followSuccessions(ctx context.Context, r Role, g *errgroup.Group) error {
	var open sync.Map
	jitter := p.Jitter("successions")
	known, polled, share := len(p.Rules.Committees()), time.Now(), (1+jitter())/2
	for {
		changed, advanced := p.Successions.Changed(), r.Replica().Advanced() // the interval depends on both
		if now := len(p.Rules.Committees()); now > known {
			known = now
			if err := p.joinNewest(r); err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-advanced:
		case <-time.After(time.Duration(share*float64(p.pollInterval(r))) - time.Since(polled)):
			p.startPolls(ctx, r, g, &open)
			polled, share = time.Now(), (1+jitter())/2
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// joinNewest joins the newest committee and connects to its validators.
func (p *Peer) joinNewest(r Role) error {
	if err := r.Node().Join(p.Successions.Last().ID()); err != nil {
		return err
	}
	r.Replica().Wake()
	return r.Node().SetMembers(p.members())
}

// pollInterval returns the longest time between two polls. It is short during a committee change. Otherwise it ensures that a
// wallet receives a chosen committee before it signs a payment that would outlive the current one.
func (p *Peer) pollInterval(r Role) time.Duration {
	if p.Successions.Eager() {
		return handoverInterval
	}
	spare := time.Duration(p.Rules.MaxLife()-min(p.Rules.DefaultLife(), p.Rules.MaxLife())) * time.Second
	idle := min(max(spare/4, time.Second), maxPollInterval)
	if now, known := chainTime(r); known {
		if at, chosen := p.Rules.Relieved(p.Successions.Last()); chosen {
			left := time.Duration(max(at, now+1)-now-1) * time.Second // until a second before the new epoch starts
			return min(max(left, handoverInterval), idle)
		}
	}
	return idle
}

// startPolls polls random connected validators and aggregators in g. It waits for none of them, because a slow one would then
// delay a committee change. open holds the peers that have yet to answer, which are skipped.
func (p *Peer) startPolls(ctx context.Context, r Role, g *errgroup.Group, open *sync.Map) {
	peers := slices.DeleteFunc(r.Node().Peers(), func(i p2p.PeerInfo) bool {
		_, busy := open.Load(i.ID)
		return busy || i.State != p2p.PeerReady || i.Role == p2p.RoleClient
	})
	for range min(len(peers), pollPeers) {
		at := int(p.Node.Jitter() * float64(len(peers)))
		peer := peers[at]
		peers = slices.Delete(peers, at, at+1)
		open.Store(peer.ID, true)
		g.Go(func() error {
			defer open.Delete(peer.ID)
			err := p.fetchSuccessors(ctx, r, peer)
			if errors.Is(err, succession.ErrStore) {
				return err
			}
			if err != nil && ctx.Err() == nil {
				logger.Debugw("requesting the next committee", "peer", peer.ID, "error", err)
			}
			return nil
		})
	}
}

// fetchSuccessors fetches a peer's later committees, and its choice for the successor of the last one. It fails only if a
// request or the store does. A peer whose answer is unusable can still supply payments.
func (p *Peer) fetchSuccessors(ctx context.Context, r Role, from p2p.PeerInfo) error {
	for {
		req := p.Successions.Request()
		resp, err := r.Node().Successors(ctx, from.ID, req)
		if errors.Is(err, p2p.ErrUnsupported) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := p.Successions.Take(req, resp, from.Member); errors.Is(err, succession.ErrStore) {
			return err
		} else if err != nil {
			logger.Debugw("invalid data on the next committee", "peer", from.ID, "error", err)
		}
		if p.Successions.Last().ID() == req.Committee {
			return nil
		}
	}
}
