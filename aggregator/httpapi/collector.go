package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// collectPage is the number of changed payments read at once.
const collectPage = 256

// collector turns changes of the archive, the chain and the peers into events. One goroutine owns it.
type collector struct {
	*Server
	version uint64                   // of the archive
	height  uint64                   // of the chain
	heads   map[string]document.Head // by validator
	peers   map[string]document.Peer // by peer id
}

// collect publishes events until ctx ends. The initial state produces no events.
func (s *Server) collect(ctx context.Context) error {
	g := &collector{Server: s, version: s.cfg.Archive.Version(), heads: make(map[string]document.Head), peers: s.currentPeers()}
	if latest, _, known := s.latest(); known {
		g.height = latest.Number
	}
	for _, h := range s.cfg.Describer.Heads(s.committee()) {
		g.heads[h.Validator] = h
	}
	var node <-chan struct{} // nil if the peers may have changed
	for {
		payments, chain, height := s.cfg.Archive.Changed(), s.cfg.Chain.Changed(), g.height
		if err := g.poll(); err != nil {
			return err
		}
		// Describing thousands of peers would delay every payment. The node does not signal changes of all details, so
		// they are also compared after each block.
		if node == nil || g.height != height {
			node = s.cfg.Node.Changed()
			if err := g.pollPeers(); err != nil {
				return err
			}
		}
		select {
		case <-payments:
		case <-chain:
		case <-node:
			node = nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// poll publishes the blocks, payments and validator heads since the last call.
func (g *collector) poll() error {
	for _, b := range g.cfg.Chain.BlocksAfter(g.height) {
		g.height = b.Block.Number
		if err := g.write(EventHead, headOf(b)); err != nil {
			return err
		}
	}
	if err := g.pollPayments(); err != nil {
		return err
	}
	for _, h := range g.cfg.Describer.Heads(g.committee()) {
		if g.heads[h.Validator] == h {
			continue
		}
		g.heads[h.Validator] = h
		if err := g.write(EventValidatorHead, h); err != nil {
			return err
		}
	}
	return nil
}

func (g *collector) pollPayments() error {
	for {
		payments, upTo, err := g.cfg.Archive.Since(g.version, collectPage)
		if err != nil {
			return fmt.Errorf("http: reading changed payments: %w", err)
		}
		for _, p := range payments {
			if err := g.write(EventPayment, p, common.HexToAddress(p.From), common.HexToAddress(p.To)); err != nil {
				return err
			}
		}
		g.version = upTo
		if len(payments) < collectPage {
			return nil
		}
	}
}

// pollPeers publishes the peers that joined, changed or left. It ignores latency and score, which change constantly.
func (g *collector) pollPeers() error {
	now := g.currentPeers()
	for id, peer := range now {
		if before, known := g.peers[id]; known && samePeer(before, peer) {
			continue
		}
		if err := g.write(EventPeer, peer); err != nil {
			return err
		}
	}
	for id, peer := range g.peers {
		if _, still := now[id]; still {
			continue
		}
		gone := document.Peer{PeerID: id, Name: peer.Name, State: string(p2p.PeerAbsent), Role: peer.Role, Addresses: []string{}}
		if err := g.write(EventPeer, gone); err != nil {
			return err
		}
	}
	g.peers = now
	return nil
}

// currentPeers returns the node's known peers by id.
func (s *Server) currentPeers() map[string]document.Peer {
	peers := make(map[string]document.Peer)
	for _, p := range s.cfg.Describer.Peers().Peers {
		peers[p.PeerID] = p
	}
	return peers
}

// samePeer reports whether two descriptions are equal apart from latency and score.
func samePeer(a, b document.Peer) bool {
	a.LatencyMicros, a.Score, b.LatencyMicros, b.Score = nil, 0, nil, 0
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// write publishes an event, with the accounts that it concerns, if any.
func (g *collector) write(kind EventType, doc any, accounts ...common.Address) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(doc); err != nil {
		return fmt.Errorf("http: encoding a %s event: %w", kind, err)
	}
	g.metrics.events.WithLabelValues(string(kind)).Inc()
	g.ring.add(kind, bytes.TrimSpace(line.Bytes()), accounts)
	return nil
}
