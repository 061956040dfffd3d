package simulator

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rpc"
)

// nodeMode is a way in which a chain node misbehaves.
type nodeMode int

const (
	lagging  nodeMode = iota // it is some blocks behind
	stuck                    // it stays at one block
	failing                  // it answers with an HTTP error
	hanging                  // it does not answer
	dropping                 // it accepts transactions and discards them
	refusing                 // it refuses transactions
)

// nodeState is the current fault of a chain node.
type nodeState struct {
	mode   nodeMode
	height uint64 // of the chain when the fault began
	lag    uint64 // blocks
}

// dial connects a peer to its chain node. A node that will have a fault offers no subscription, because that would
// bypass the fault.
func (w *world) dial(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
	h := w.host(name)
	heads := chain.Client
	if slices.ContainsFunc(w.events, func(e event) bool { return e.target == name && strings.HasSuffix(e.kind.name, " node") }) {
		heads = func() *rpc.Client { return rpc.DialInProc(rpc.NewServer()) }
	}
	return tempo.NewInProcess(&node{w, h, h.boot(), chain, chain.Handler()}, heads(), options)
}

// node is the chain node of one boot of a host.
type node struct {
	world *world
	host  *host
	boot  *boot
	chain *devchain.Chain
	next  http.Handler
}

type rpcCall struct {
	Version string            `json:"jsonrpc"`
	ID      json.RawMessage   `json:"id"`
	Method  string            `json:"method"`
	Params  []json.RawMessage `json:"params"`
}

func (n *node) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	switch state := n.host.node.Load(); {
	case n.boot.off.Load(), state != nil && state.mode == failing:
		http.Error(out, "<html>bad gateway</html>", http.StatusBadGateway)
	case state == nil:
		n.next.ServeHTTP(out, r)
	case state.mode == hanging:
		<-r.Context().Done()
		http.Error(out, "timeout", http.StatusGatewayTimeout)
	default:
		n.world.must(n.serveCalls(state, out, r))
	}
}

// serveCalls answers a single call or a batch, call by call.
func (n *node) serveCalls(state *nodeState, out http.ResponseWriter, r *http.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	batch := bytes.HasPrefix(body, []byte("["))
	if !batch {
		body = slices.Concat([]byte("["), body, []byte("]"))
	}
	var calls []rpcCall
	if err := json.Unmarshal(body, &calls); err != nil {
		return err
	}
	answers := make([]any, len(calls))
	for i, call := range calls {
		if answers[i], err = n.answer(state, call); err != nil {
			return err
		}
	}
	out.Header().Set("Content-Type", "application/json")
	if batch {
		return json.NewEncoder(out).Encode(answers)
	}
	return json.NewEncoder(out).Encode(answers[0])
}

func (n *node) answer(state *nodeState, call rpcCall) (any, error) {
	reply := func(field string, value any) map[string]any {
		return map[string]any{"jsonrpc": "2.0", "id": call.ID, field: value}
	}
	discards := state.mode == dropping || state.mode == stuck
	switch sends := call.Method == "eth_sendRawTransaction"; {
	case sends && (state.mode == refusing || discards && n.world.fifo && !n.world.inVault()): // fifo = true rules out losses
		return reply("error", map[string]any{"code": -32003, "message": "txpool is full"}), nil
	case sends && discards:
		var raw hexutil.Bytes
		err := json.Unmarshal(call.Params[0], &raw)
		return reply("result", crypto.Keccak256Hash(raw)), err
	case state.mode == lagging:
		n.resolveTags(call.Params, max(state.height, n.chain.Height()-min(state.lag, n.chain.Height())))
	case state.mode == stuck:
		n.resolveTags(call.Params, state.height)
	}
	body, err := json.Marshal(call)
	if err != nil {
		return nil, err
	}
	request, recorder := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/json")
	n.next.ServeHTTP(recorder, request)
	return json.RawMessage(recorder.Body.Bytes()), nil
}

// resolveTags replaces the block tags among parameters by the numbers that they have at a node with the given height.
func (n *node) resolveTags(params []json.RawMessage, height uint64) {
	for i, param := range params {
		switch string(param) {
		case `"latest"`:
			params[i] = json.RawMessage(`"` + hexutil.EncodeUint64(height) + `"`)
		case `"finalized"`:
			params[i] = json.RawMessage(`"` + hexutil.EncodeUint64(height-min(height, n.world.finalityLag)) + `"`)
		}
	}
}

func nodeFault(mode nodeMode) func(*world, event, dice) {
	return func(w *world, e event, d dice) {
		w.breakNode(w.host(e.target), mode, pick[uint64](d, 1, 3, 10), e.length)
	}
}

func (w *world) breakNode(h *host, mode nodeMode, lag uint64, length time.Duration) {
	if !w.hold(h.nodeInUse) {
		return
	}
	defer func() { <-h.nodeInUse }()
	w.impair(func() {
		h.node.Store(&nodeState{mode, w.network.Chain.Height(), lag})
		w.sleep(length)
		h.node.Store(nil)
	}, h)
}

// validatorsCannotSubmit lets the validators vote while none of them can settle.
func validatorsCannotSubmit(w *world, e event, d dice) {
	var faults sync.WaitGroup
	mode, length := pick(d, dropping, refusing), max(e.length, pick(d, 0, time.Duration(w.maxLife)*time.Second))
	for _, h := range w.honest(p2p.RoleValidator) {
		faults.Go(func() { w.breakNode(h, mode, 0, length) })
	}
	faults.Wait()
}
