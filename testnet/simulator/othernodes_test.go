package simulator

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
)

const (
	checkOneChain = "a validator follows one chain"
	checkBackups  = "a validator uses its first working node"

	kindBackups = "backups for a broken node"

	// These are the hosts of a validator's backup nodes, in order.
	foreignBackup = "foreign"
	healthyBackup = "healthy"
)

// The seed's number selects the runs with these events, so that they do not affect the draws of other events.
var otherNodeKinds = []kind{{name: "forked node", run: forkedNode}, {name: kindBackups, run: backupNodes}}

func (p *plan) addOtherNode() {
	if d := newDice(p.seed, 5); p.seed%13 == 9 && len(p.events) > 0 && p.keepsItsValidators() && !p.has(kindPruning) {
		k, at := &otherNodeKinds[d.IntN(len(otherNodeKinds))], between(d, 0, p.length).Truncate(time.Millisecond)
		p.events = append(p.events, event{number: len(p.events), kind: k, target: pick(d, p.validators()...), at: at})
	}
}

// stateOf returns the state of one of a host's nodes.
func (h *host) stateOf(node string) *nodeState {
	switch {
	case node != foreignBackup && node != healthyBackup:
		return cmp.Or(h.node.Load(), &nodeState{mode: healthy})
	case !h.backups.Load():
		return &nodeState{mode: failing}
	case node == foreignBackup:
		return &nodeState{mode: foreign}
	}
	return &nodeState{mode: healthy}
}

// alterHashes turns a response with a block into that of another chain.
func alterHashes(mode nodeMode, response []byte) ([]byte, error) {
	var parsed struct {
		Result *struct {
			Number           hexutil.Uint64
			Hash, ParentHash common.Hash
		}
	}
	if err := json.Unmarshal(response, &parsed); err != nil || parsed.Result == nil {
		return response, err
	}
	block := parsed.Result
	for below, hash := range []common.Hash{block.Hash, block.ParentHash} {
		if height := int(block.Number) - below; mode == forked && height > 0 || mode == foreign && height == 0 {
			response = bytes.ReplaceAll(response, []byte(hash.Hex()), []byte(crypto.Keccak256Hash(hash[:]).Hex()))
		}
	}
	return response, nil
}

// withNode calls fault with exclusive use of a validator and its node, if the validator has followed a final block.
func (w *world) withNode(h *host, fault func(*testnet.Peer)) {
	w.operate(h, func() {
		if !w.hold(h.nodeInUse) {
			return
		}
		defer func() { <-h.nodeInUse }()
		var following *testnet.Peer
		w.use(h, func(_ context.Context, p *testnet.Peer) {
			if _, reason := p.Validator.MaySign(w.rules.Committees()[0].ID()); reason == nil && w.total(p, "allegro_chain_finalized_height") > 1 {
				following = p
			}
		})
		if following != nil {
			fault(following)
		}
	})
}

// forkedNode puts a validator's node on another chain, and later restarts the validator before the node is repaired.
func forkedNode(w *world, e event, d dice) {
	h := w.host(e.target)
	w.withNode(h, func(p *testnet.Peer) {
		w.must(h.boot().store.Put(map[string][]byte{"unused": nil}, true)) // its last block must survive the power cut
		h.node.Store(&nodeState{mode: forked})
		w.eventually(checkOneChain, time.Minute, func() string { return unless(p.Validator.Halted() != nil, h.name+" still signs") })
		w.powerOff(h)
		modes := []nodeMode{forked, foreign}
		if w.inSubBlocks() {
			modes = append(modes, generic)
		}
		h.node.Store(&nodeState{mode: pick(d, modes...), lag: 1})
		w.powerOn(h)
		w.eventually(checkOneChain, time.Minute, func() string { return unless(h.boot().ctx.Err() != nil, h.name+" still runs") })
		w.powerOff(h)
		h.node.Store(nil)
		w.powerOn(h)
	})
}

// backupNodes breaks a validator's node while its backups are running.
func backupNodes(w *world, e event, d dice) {
	h := w.host(e.target)
	w.withNode(h, func(p *testnet.Peer) {
		awaitNode := func(want float64) {
			w.eventually(checkBackups, 3*time.Minute, func() string {
				return unless(w.total(p, "allegro_chain_node") == want, fmt.Sprintf("%s does not use node %v", h.name, want))
			})
		}
		h.backups.Store(true)
		h.node.Store(&nodeState{mode: pick(d, failing, hanging, stuck), height: w.network.Chain.Height()})
		awaitNode(2)
		h.node.Store(nil)
		awaitNode(0)
		h.backups.Store(false)
	})
}

// unless returns a problem, or "" if a condition holds.
func unless(holds bool, problem string) string {
	if holds {
		return ""
	}
	return problem
}
