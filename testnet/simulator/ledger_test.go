package simulator

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
)

// ledger is the reference for the chain's state. It is built from logs, and shares no code with the peers' followers.
type ledger struct {
	times    []uint64 // of the blocks, by height
	balances map[holding]int64
	earlier  []map[holding]int64 // the balances at all blocks but the newest, by height
	outflows map[holding][]outflow
	lanes    map[common.Address][]slotUse
	// moves are the executed payments and the ordinary transfers with a memo.
	moves    []*move
	executed map[fastpay.ID]*move
	// approvals holds the proposal that each sponsor has approved last, and elects is set if the newest block has any.
	approvals map[approver]common.Hash
	elects    bool
	appointed map[common.Hash]uint64 // the height at which the vault registered each committee
	// last is the transaction with the hash lastHash, whose logs are being read.
	last     *transaction
	lastHash common.Hash
	// states records when an account was frozen, refused transfers, had a pending exit, or had no fee token.
	states map[state]*spans
}

// holding is an account's balance of a token. For a balance in the vault, token is [inside].
type holding struct{ token, owner common.Address }

var inside common.Address

type outflow struct {
	at    time.Time
	units int64
}

// slotUse is the transaction that used a slot of a lane.
type slotUse struct {
	position common.Hash // section 4.1
	at       time.Time
}

// move is money that a payer has sent to a payee.
type move struct {
	id       common.Hash // tx id or memo
	from, to common.Address
	amount   uint64
	height   uint64
	tx       common.Hash
}

type state struct {
	account common.Address
	name    string
}

const (
	frozen    = "is frozen"
	refuses   = "refuses transfers"
	exiting   = "has a pending exit"
	penniless = "has no fee token"
	poor      = "may lack the gas for one payment"
	strayed   = "acts outside the protocol"
	unbacked  = "holds less than it owes"
	floods    = "floods the network"
	forgoes   = "refuses its fees" // which must not delay any payment
)

func newLedger() ledger {
	return ledger{
		times: []uint64{chainNow()}, balances: make(map[holding]int64), outflows: make(map[holding][]outflow),
		lanes: make(map[common.Address][]slotUse), executed: make(map[fastpay.ID]*move), states: make(map[state]*spans),
		approvals: make(map[approver]common.Hash), appointed: make(map[common.Hash]uint64),
	}
}

func (l *ledger) height() uint64 { return uint64(len(l.times) - 1) }

// heightAt returns the newest block that existed before a time.
func (l *ledger) heightAt(t time.Time) uint64 {
	n, _ := slices.BinarySearch(l.times, uint64(t.Unix()))
	return uint64(max(n, 1) - 1)
}

func (l *ledger) debit(h holding, units int64) {
	l.balances[h] -= units
	l.outflows[h] = append(l.outflows[h], outflow{time.Now(), units})
}

// disturbed reports whether any account was in a state that can delay payments during a period.
func (l *ledger) disturbed(from, to time.Time) bool {
	for s, periods := range l.states {
		if s.name != forgoes && s.name != poor && periods.touch(from, to) {
			return true
		}
	}
	return false
}

func (l *ledger) nonce(account common.Address) uint64 { return uint64(len(l.lanes[account])) }

func (l *ledger) periods(account common.Address, name string) *spans {
	if l.states[state{account, name}] == nil {
		l.states[state{account, name}] = new(spans)
	}
	return l.states[state{account, name}]
}

// The methods of world in this file require mu.

func (w *world) finalHeight() uint64 { return w.chain.height() - min(w.chain.height(), w.finalityLag) }

func (w *world) finalTime() uint64 { return w.chain.times[w.finalHeight()] }

// assetOf returns the token in which an account pays.
func (w *world) assetOf(account common.Address) common.Address {
	if w.names[account] == "foreigner" {
		return otherAsset
	}
	return testnet.Asset
}

// funds returns the holding with which an account pays.
func (w *world) funds(account common.Address) holding {
	if w.inVault() {
		return holding{inside, account}
	}
	return holding{w.assetOf(account), account}
}

func (w *world) balance(account common.Address) int64 { return w.chain.balances[w.funds(account)] }

// mostSince returns an upper bound for a balance at all blocks since a time.
func (w *world) mostSince(h holding, since time.Time) int64 {
	most := w.chain.balances[h]
	for _, out := range w.chain.outflows[h] {
		if !out.at.Before(since) {
			most += out.units
		}
	}
	return most
}

// slotFreeAt reports whether a slot of an account's lane was unused at a time.
func (w *world) slotFreeAt(account common.Address, seq uint64, t time.Time) bool {
	return seq >= w.chain.nonce(account) || w.chain.lanes[account][seq].at.After(t)
}

// readBalance reads the same balance from the chain's state.
func (w *world) readBalance(account common.Address) (int64, error) {
	call := invoke(w.assetOf(account), "balanceOf(address)", word(account))
	if w.inVault() {
		call = invoke(w.vault(), "accounts(address,address)", word(testnet.Asset), word(account))
	}
	var result hexutil.Bytes
	if err := w.node.Call(&result, "eth_call", map[string]any{"to": call.To, "data": hexutil.Bytes(call.Input)}, "latest"); err != nil {
		return 0, err
	}
	return new(big.Int).SetBytes(result[:32]).Int64(), nil
}

func (w *world) laneOf(account common.Address) fastpay.Lane {
	return fastpay.Lane{ChainID: w.rules.ChainID(), Asset: w.assetOf(account), Sender: account}
}

func (w *world) setState(account common.Address, name string, on bool) {
	periods := w.chain.periods(account, name)
	if now := time.Now(); periods.cover(now, now) != on {
		w.logLocked("chain: %s %s: %t", w.nameOf(account), name, on)
	}
	periods.set(on)
}

func (w *world) nameOf(account common.Address) string {
	switch name := w.names[account]; {
	case name != "":
		return name
	case account == w.vault():
		return "the vault"
	}
	return account.Hex()[:8]
}

// readBlocks records the blocks that the ledger lacks. The chain has just mined them.
func (w *world) readBlocks() error {
	for w.chain.height() < w.network.Chain.Height() {
		w.chain.times, w.chain.earlier = append(w.chain.times, chainNow()), append(w.chain.earlier, maps.Clone(w.chain.balances))
		var logs []types.Log
		height := hexutil.Uint64(w.chain.height())
		if err := w.node.Call(&logs, "eth_getLogs", map[string]any{"fromBlock": height, "toBlock": height}); err != nil {
			return fmt.Errorf("reading block %d: %w", height, err)
		}
		for len(logs) > 0 {
			n := 1
			for n < len(logs) && logs[n].TxHash == logs[0].TxHash {
				n++
			}
			w.readTransaction(logs[:n])
			logs = logs[n:]
		}
		if w.chain.elects {
			w.chain.elects = false
			w.elect()
		}
	}
	for _, h := range w.order {
		if h.account != nil {
			w.setState(addressOf(h.account), penniless, w.gasOf(h) == 0)
			w.setState(addressOf(h.account), poor, w.inVault() && w.gasOf(h) < leastGas)
		}
	}
	if w.inVault() {
		w.setState(w.vault(), unbacked, w.chain.balances[holding{testnet.Asset, w.vault()}] < w.owed())
	}
	w.news.Notify()
	return nil
}

// owed returns the sum of the balances in the vault.
func (w *world) owed() (sum int64) {
	for h, units := range w.chain.balances {
		if h.token == inside {
			sum += units
		}
	}
	return sum
}

var (
	topicTransfer      = topic("Transfer(address,address,uint256)")
	topicMemo          = topic("TransferWithMemo(address,address,uint256,bytes32)")
	topicNonce         = topic("NonceIncremented(address,uint256,uint64)")
	topicMovedV1       = topic("Moved(bytes32,address,address,address,uint128,uint64)")
	topicMoved         = topic("Moved(bytes32,address,address,address,uint128,uint64,uint128)")
	topicExiting       = topic("Exiting(address,address,uint64)")
	topicAppointed     = topic("Appointed(bytes32,bytes32,uint64,uint64)")
	topicBlacklist     = tempo.TopicBlacklistUpdated
	topicReceivePolicy = tempo.TopicReceivePolicyUpdated
)

func topic(signature string) common.Hash { return crypto.Keccak256Hash([]byte(signature)) }

// readTransaction records the logs of one transaction.
func (w *world) readTransaction(logs []types.Log) {
	var (
		laneUser common.Address
		moved    *move
		memos    int
	)
	for n, l := range logs {
		address := func(i int) common.Address { return common.BytesToAddress(l.Topics[i][:]) }
		data := func(i int) int64 {
			return new(big.Int).SetBytes(l.Data[min(32*i, len(l.Data)):min(32*i+32, len(l.Data))]).Int64()
		}
		switch l.Topics[0] {
		case topicTransfer:
			w.chain.debit(holding{l.Address, address(1)}, data(0))
			w.chain.balances[holding{l.Address, address(2)}] += data(0)
		case topicMemo:
			if h := w.hosts[strings.TrimSuffix(w.names[address(1)], "-approver")]; h != nil && h.account != nil {
				if data(0) > 0 {
					w.chain.approvals[approver{address(2), address(1)}], w.chain.elects = l.Topics[3], true
				}
			} else if l.Address == w.assetOf(address(1)) && address(1) != w.vault() {
				memos++
				moved = &move{id: l.Topics[3], from: address(1), to: address(2), amount: uint64(data(0)), height: l.BlockNumber}
				w.chain.moves = append(w.chain.moves, moved)
			}
		case topicNonce:
			if key := w.laneOf(address(1)).NonceKey(w.epochs[0].committee); !w.inVault() && l.Topics[2] == key.Bytes32() {
				laneUser = address(1)
			}
		case topicMoved, topicMovedV1:
			m := &move{l.Topics[1], address(2), address(3), uint64(data(1)), l.BlockNumber, l.TxHash}
			if n > 0 && logs[n-1].Topics[0] == topicTransfer && logs[n-1].Topics[2] == word(w.vault()) && m.from == (common.Address{}) {
				w.checkDeposit(m)
			}
			w.readMoved(m, data(3), &l)
		case topicExiting:
			w.checkExitRequest(address(2), w.transactionOf(&l))
			w.setState(address(2), exiting, true)
		case topicAppointed:
			if l.Address == w.vault() {
				w.checkAppointment(l.Topics[1])
				w.chain.appointed[l.Topics[1]] = l.BlockNumber
			}
		case topicBlacklist:
			w.setState(address(3), frozen, data(0) == 1)
		case topicReceivePolicy:
			name := refuses
			if h := w.hosts[w.names[address(1)]]; h != nil && h.account != nil {
				name = forgoes
			}
			w.setState(address(1), name, data(0) == 0)
		}
	}
	switch seq := w.chain.nonce(laneUser); {
	case laneUser == common.Address{}:
	case memos == 1:
		w.execute(moved)
	default:
		w.logLocked("chain: slot %d of %s is used without a payment", seq, w.nameOf(laneUser))
		w.chain.lanes[laneUser] = append(w.chain.lanes[laneUser], slotUse{w.laneOf(laneUser).Foreign(seq, logs[0].TxHash), time.Now()})
	}
}

// readMoved records a change of balances in the vault.
func (w *world) readMoved(m *move, fee int64, l *types.Log) {
	var nobody common.Address
	if m.id != (common.Hash{}) {
		w.checkExecution(m.id, w.transactionOf(l))
	}
	if m.from != nobody {
		w.chain.debit(holding{inside, m.from}, int64(m.amount)+fee)
	}
	if m.to != nobody {
		w.chain.balances[holding{inside, m.to}] += int64(m.amount)
	}
	switch last := len(w.chain.moves) - 1; {
	case m.id != common.Hash{}:
		w.chain.moves = append(w.chain.moves, m)
		w.execute(m)
	case m.to != nobody:
	case last >= 0 && w.chain.moves[last].tx == l.TxHash: // only settle logs both payments and money that leaves
		w.checkPayout(m.from)
	default:
		w.checkExit(m.from, w.transactionOf(l))
		w.setState(m.from, exiting, false)
	}
}

func (w *world) execute(m *move) {
	if p := w.payments.byID[m.id]; p != nil && (p.Sender != m.from || p.Recipient != m.to || p.Amount.Uint64() != m.amount) {
		w.logLocked("chain: block %d has another transfer with the memo %s", m.height, short(m.id))
	} else {
		w.logLocked("chain: block %d executes %s", m.height, short(m.id))
		w.chain.executed[m.id] = m
	}
	w.chain.lanes[m.from] = append(w.chain.lanes[m.from], slotUse{m.id, time.Now()})
}

func short(id common.Hash) string { return id.Hex()[2:8] }
