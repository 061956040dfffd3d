package simulator

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
)

// nodeMode is a way in which a chain node misbehaves.
type nodeMode int

const (
	healthy  nodeMode = iota
	slow              // it answers after some time
	lagging           // it is some blocks behind
	stuck             // it stays at one block
	rewound           // it was restored from a snapshot, and stays at an earlier block
	failing           // it answers with an HTTP error
	hanging           // it does not answer
	dropping          // it accepts transactions and discards them
	refusing          // it refuses transactions
	choosy            // it refuses some transactions
	starving          // a transaction has half of its gas limit, as if the chain's gas costs had doubled
	forked            // its blocks after the genesis have other hashes
	foreign           // its genesis has another hash
	generic           // it has none of Tempo's own methods
)

func (m nodeMode) isOtherChain() bool { return m == forked || m == foreign || m == generic }

// nodeState is the current fault of a chain node.
type nodeState struct {
	mode   nodeMode
	height uint64 // of the chain when the fault began
	lag    uint64 // in blocks, or for a slow node in tenths of a second
}

// dial connects a peer to its chain node. A node that will have a fault offers no subscription, because that would
// bypass the fault.
func (w *world) dial(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
	h := w.host(name)
	heads := chain.Client
	if w.hasNodeFaults(name) {
		heads = func() *rpc.Client { return rpc.DialInProc(rpc.NewServer()) }
	}
	next := chain.Handler()
	if h.nodeKey != (netfile.Key{}) {
		next = atPath(next, devchain.ValidatorPath(h.nodeKey))
	}
	if slices.ContainsFunc(w.events, func(e event) bool { return e.target == name && e.kind.name == kindBackups }) {
		options.Backups = []string{"http://" + foreignBackup, "http://" + healthyBackup}
	}
	return tempo.NewInProcess(&node{w, h, h.boot(), chain, next}, heads(), options)
}

func (p *plan) hasNodeFaults(name string) bool {
	return slices.ContainsFunc(p.events, func(e event) bool { return e.target == name && strings.HasSuffix(e.kind.name, " node") })
}

// headLag is the most time that a peer without faults takes to learn of a block. It polls if it has no subscription.
func (p *plan) headLag(h *host) time.Duration {
	if p.hasNodeFaults(h.name) {
		return 2 * time.Second
	}
	return 450 * time.Millisecond
}

// atPath directs all requests to one path of a handler.
func atPath(next http.Handler, path string) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		r = r.Clone(r.Context())
		r.URL.Path = path
		next.ServeHTTP(out, r)
	})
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

const sendMethod = "eth_sendRawTransaction"

func (n *node) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	n.world.must(err)
	state := n.host.stateOf(r.URL.Host)
	if state.mode == slow || state.mode.isOtherChain() {
		n.world.sleep(time.Duration(state.lag) * 100 * time.Millisecond)
	}
	switch {
	case n.boot.off.Load(), state.mode == failing:
		http.Error(out, "<html>bad gateway</html>", http.StatusBadGateway)
	case state.mode == hanging:
		<-r.Context().Done()
		http.Error(out, "timeout", http.StatusGatewayTimeout)
	case state.mode == healthy && !bytes.Contains(body, []byte(sendMethod)):
		r.Body = io.NopCloser(bytes.NewReader(body))
		n.next.ServeHTTP(out, r)
	default:
		n.world.must(n.serveCalls(state, out, body))
	}
}

// serveCalls answers a single call or a batch, call by call.
func (n *node) serveCalls(state *nodeState, out http.ResponseWriter, body []byte) (err error) {
	batch := bytes.HasPrefix(body, []byte("["))
	if !batch {
		body = slices.Concat([]byte("["), body, []byte("]"))
	}
	var calls []rpcCall
	if err := json.Unmarshal(body, &calls); err != nil {
		return err
	}
	var request int
	n.world.locked(func() { n.world.requests++; request = n.world.requests })
	answers := make([]any, len(calls))
	for i, call := range calls {
		if call.Method == sendMethod {
			answers[i], err = n.send(state, call, request)
		} else {
			answers[i], err = n.forward(state, call)
		}
		if err != nil {
			return err
		}
	}
	out.Header().Set("Content-Type", "application/json")
	if batch {
		return json.NewEncoder(out).Encode(answers)
	}
	return json.NewEncoder(out).Encode(answers[0])
}

// send answers a call that submits a transaction, and records it.
func (n *node) send(state *nodeState, call rpcCall, request int) (answer map[string]any, err error) {
	var raw hexutil.Bytes
	if err := json.Unmarshal(call.Params[0], &raw); err != nil {
		return nil, err
	}
	tx, err := tx76.Decode(raw)
	if err != nil {
		return nil, err
	}
	w, hash := n.world, tx.Hash()
	s := &submission{host: n.host, boot: n.boot, request: request, hash: hash, starved: state.mode == starving}
	if s.starved {
		if s.hash, call.Params[0], err = halveGas(*tx, n.host.account); err != nil {
			return nil, err
		}
		n.host.replaced.Store(hash, s.hash)
	}
	answer = map[string]any{"jsonrpc": "2.0", "id": call.ID}
	switch discards := state.mode == dropping || state.mode == stuck || state.mode == rewound; {
	case state.mode == refusing, discards && !w.mayLoseTransactions(), state.mode == choosy && (uint64(hash[0])+n.chain.Height())%3 == 0:
		answer["error"] = map[string]any{"code": -32003, "message": "txpool is full"}
	case discards:
		answer["result"] = hash
	default:
		reply, err := n.forward(state, call)
		if err := errors.Join(err, json.Unmarshal(reply, &answer)); err != nil {
			return nil, err
		}
		if answer["id"] = call.ID; answer["error"] == nil {
			answer["result"] = hash
		}
	}
	s.accepted = answer["error"] == nil
	w.locked(func() { w.recordSubmission(s, tx) })
	return answer, nil
}

// halveGas signs a transaction again with half of its gas limit, and returns it as the parameter of a call.
func halveGas(tx tx76.Transaction, key *ecdsa.PrivateKey) (hash common.Hash, param json.RawMessage, err error) {
	tx.Gas /= 2
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), key); err != nil {
		return hash, nil, err
	}
	param, err = json.Marshal(hexutil.Bytes(tx.Encode()))
	return tx.Hash(), param, err
}

// mayLoseTransactions reports whether a node may accept a transaction and then lose it, which fifo = true rules out in
// ordinary accounts.
func (p *plan) mayLoseTransactions() bool { return !p.fifo || p.inVault() }

// forward passes a call on to the chain, for the block at which the node is.
func (n *node) forward(state *nodeState, call rpcCall) (json.RawMessage, error) {
	switch state.mode {
	case lagging:
		n.resolveTags(call.Params, max(state.height, n.chain.Height()-min(state.lag, n.chain.Height())))
	case generic:
		call.Method = strings.TrimPrefix(call.Method, "tempo_")
	case stuck, rewound:
		n.resolveTags(call.Params, state.height)
	}
	body, err := json.Marshal(call)
	if err != nil {
		return nil, err
	}
	var sent, mined []byte
	if call.Method == "eth_getTransactionReceipt" {
		asked := common.HexToHash(strings.Trim(string(call.Params[0]), `"`))
		if replacement, found := n.host.replaced.Load(asked); found {
			sent, mined = []byte(asked.Hex()), []byte(replacement.(common.Hash).Hex())
		}
	}
	body = bytes.ReplaceAll(body, sent, mined)
	request, recorder := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/json")
	n.next.ServeHTTP(recorder, request)
	if state.mode.isOtherChain() && call.Method == "eth_getBlockByNumber" {
		return alterHashes(state.mode, recorder.Body.Bytes())
	}
	return bytes.ReplaceAll(recorder.Body.Bytes(), mined, sent), nil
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
	during := w.impair
	if mode == starving || mode == dropping && w.mayLoseTransactions() {
		during = w.mute
	}
	during(func() {
		h.node.Store(&nodeState{mode, w.network.Chain.Height(), lag})
		w.sleep(length)
		h.node.Store(nil)
	}, h)
}

// validatorsCannotSubmit lets the validators vote while none of them can settle.
func validatorsCannotSubmit(w *world, e event, d dice) {
	var users sync.WaitGroup
	mode, length := pick(d, dropping, dropping, refusing, choosy, choosy), max(e.length, pick(d, 0, time.Duration(w.maxLife)*time.Second))
	if payees := newAddresses(d, 6); mode == choosy {
		users.Go(func() { w.payEach(w.richWallet(), payees...) })
	}
	for _, h := range w.honest(p2p.RoleClient) {
		if to := newAddress(d); w.gasInAsset && !w.inVault() {
			users.Go(func() { w.spendWhileSettling(h, to, length) })
		}
	}
	if late := time.Duration(w.defaultLife)*time.Second - between(d, 10*time.Second, 20*time.Second); late < length && d.chance(50) {
		payee := w.otherWallet(w.richWallet(), d)
		users.Go(func() { w.payDuringNodeFailure(payee, late) })
	}
	w.breakValidatorNodes(mode, length)
	users.Wait()
}

// payDuringNodeFailure pays a wallet whose chain node fails for some time, which delays its decision on the payment.
func (w *world) payDuringNodeFailure(payee *host, length time.Duration) {
	w.users.Go(func() { w.payEach(w.richWallet(), payee.wallet.address) })
	w.breakNode(payee, failing, 0, length)
}

// underestimatedGas makes batches run out of gas.
func underestimatedGas(w *world, e event, d dice) {
	payees := newAddresses(d, 2)
	w.users.Go(func() { w.payEach(w.richWallet(), payees...) })
	w.breakValidatorNodes(starving, e.length)
}

func (w *world) breakValidatorNodes(mode nodeMode, length time.Duration) {
	var faults sync.WaitGroup
	for _, h := range w.honest(p2p.RoleValidator) {
		faults.Go(func() { w.breakNode(h, mode, 0, length) })
	}
	faults.Wait()
}

// rewoundNode restarts a validator with a node that is behind the blocks that it has seen.
func rewoundNode(w *world, e event, _ dice) {
	h := w.host(e.target)
	w.operate(h, func() {
		if !w.hold(h.nodeInUse) {
			return
		}
		defer func() { <-h.nodeInUse }()
		w.powerOff(h)
		w.locked(func() { h.node.Store(&nodeState{mode: rewound, height: max(h.decidedAt+w.finalityLag, 2) - 1}) })
		w.powerOn(h)
		w.sleep(e.length)
		h.node.Store(nil)
	})
}
