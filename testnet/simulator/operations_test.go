package simulator

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	dto "github.com/prometheus/client_model/go"
)

const checkOverride = "no network file overrides a live committee"

// The seed's number selects the runs with these events, so that they do not affect the draws of other events.
var operationKinds = []kind{
	{name: "moved validator", targets: (*plan).validators, possible: (*plan).keepsItsValidators, run: movedValidator},
	{name: "copied home", targets: (*plan).validators, possible: (*plan).keepsItsValidators, run: copiedHome},
	{name: "false recovery", targets: (*plan).walletNames, possible: func(p *plan) bool { return p.inAccounts() && p.keepsItsValidators() }, run: falseRecovery},
}

// hasOperations reports whether operators use offline keys and signers, and one of the operationKinds may occur.
func (p *plan) hasOperations() bool { return p.seed%11 == 10 }

func (p *plan) addOperation() {
	d := newDice(p.seed, 3)
	if k := &operationKinds[d.IntN(len(operationKinds))]; p.hasOperations() && len(p.events) > 0 && k.possible(p) {
		at := between(d, 0, p.length/3).Truncate(time.Millisecond)
		p.events = append(p.events, event{number: len(p.events), kind: k, target: pick(d, k.targets(p)...), at: at, length: 5 * time.Second})
	}
}

// keepsItsValidators reports whether several validators stay honest members throughout.
func (p *plan) keepsItsValidators() bool {
	return len(p.weights) > 1 && !slices.ContainsFunc([]string{
		kindCorrupted, "committee change", "key rotation", "dishonest former committee", "cloned validator", "rolled-back disk",
	}, p.has)
}

// movedValidator restarts a validator at an address that no network file has. It counts as impaired until all peers
// must have found it.
func movedValidator(w *world, e event, _ dice) {
	h := w.host(e.target)
	if !w.hold(h.operating) {
		return
	}
	w.impair(func() {
		w.powerOff(h)
		w.links.Host(h.name).Move()
		w.powerOn(h)
		<-h.operating
		for othersAwake := false; !othersAwake && w.sleep(silenceNoticed+20*time.Second); {
			w.locked(func() { othersAwake = w.awakeExcept(h, time.Now().Add(-silenceNoticed)) })
		}
	}, h)
}

// awakeExcept reports whether all other honest hosts have had no fault since a time. mu must be held.
func (w *world) awakeExcept(h *host, since time.Time) bool {
	return !slices.ContainsFunc(w.order, func(other *host) bool { return other != h && !other.dishonest && !other.awake(since, time.Now()) })
}

// whileCalm runs a fault of a host, unless there has been another one. It reports whether there has been none until its end.
func (w *world) whileCalm(h *host, fault func()) (calm bool) {
	if w.locked(func() { calm = w.calm(w.began, time.Now()) }); calm {
		w.operate(h, fault)
		w.locked(func() { calm = len(h.impaired) == 1 && w.awakeExcept(h, w.began) })
	}
	return calm
}

// copiedHome starts a second validator with the vote key and the peer id of a running one.
func copiedHome(w *world, e event, _ dice) {
	original, first := w.host(e.target), w.epochs[0]
	if isQuorum(first.committee, func(i int) bool { return first.members[i] == original }) {
		return // it asks nobody
	}
	var ended error
	if w.whileCalm(original, func() {
		var clone *host
		w.locked(func() {
			clone = w.addValidator(e.name("copy"))
			clone.original, clone.voteKey, clone.dishonest, clone.isCopy = original, original.boot().voteKey, true, true
		})
		original.boot().mayExit.Store(true) // it may still be recovering
		w.powerOn(clone)
		w.sleep(e.length)
		if w.powerOff(clone); clone.boot() != nil && clone.boot().peer != nil {
			ended = clone.boot().peer.Stop()
		}
		w.powerOff(original)
		w.powerOn(original)
	}) && !errors.Is(ended, validator.ErrTwin) {
		w.fail(checkSigning, "the copy of %s has kept running", original.name)
	}
}

// place connects a peer to its host's link. A copied home has the identity of the original.
func (w *world) place(name string, c *p2p.Config) {
	w.links.Host(name).Configure(c)
	if h := w.host(name); h.isCopy {
		var original p2p.Config
		w.links.Host(h.original.name).Configure(&original)
		c.Identity = original.Identity
	}
}

// falseRecovery starts a wallet with a network file in which one validator replaces the committee. The file may have
// other changes too. The wallet runs on a copy of its disk.
func falseRecovery(w *world, e event, d dice) {
	h, next := w.host(e.target), w.network.File().Committees[0]
	next.Members = []netfile.Member{pick(d, next.Members...)}
	file, err := w.network.File().Recover(next, time.Hour, time.Now())
	if !w.must(err) {
		return
	}
	file.Committees = slices.Clone(file.Committees)
	change := edits{
		"no other change": func() {},
		"other limits":    func() { file.Limits.SponsoredPerPayerPerHour++ },
		"no addresses": func() {
			members := slices.Clone(file.Committees[0].Members)
			for i := range members {
				members[i].Addresses = nil
			}
			file.Committees[0].Members = members
		},
	}.apply(d)
	var refused bool
	if w.whileCalm(h, func() {
		w.powerOff(h)
		refused = w.refusesFile(h, file, e.length)
		w.powerOn(h)
	}) && !refused {
		w.fail(checkOverride, "%s runs with a recovery and %s", h.name, change)
	}
}

// refusesFile starts a host that is off with another network file, and reports whether the peer exits within some time
// and before it uses its chain node.
func (w *world) refusesFile(h *host, file *netfile.File, length time.Duration) bool {
	if !w.hold(w.starting) {
		return true
	}
	h.file.Store(file)
	p, err := w.network.Restart(context.WithoutCancel(w.ctx), h.name, h.disk.backup(0, dice{}))
	h.file.Store(nil)
	if <-w.starting; err != nil {
		return strings.Contains(err.Error(), "restore the previous file")
	}
	w.sleep(length)
	followed := slices.ContainsFunc(w.metric(p, "allegro_chain_rpc_requests_total"), func(m *dto.Metric) bool {
		return m.GetLabel()[0].GetValue() == "eth_chainId" && m.GetCounter().GetValue() > 0
	})
	return errors.Is(p.Stop(), peer.ErrLiveCommittee) && !followed
}

// approverOf returns the account that approves proposals for a member of a committee.
func (w *world) approverOf(h *host, e *epoch) common.Address {
	if w.hasOperations() && e.predecessor != nil {
		return addressOf(h.approver)
	}
	return addressOf(h.account)
}

// fundApprovers gives the offline accounts their gas.
func (w *world) fundApprovers(members []*host) {
	for _, h := range members {
		if w.hasOperations() {
			w.enact(patron, transfer(w.feeToken, addressOf(h.approver), ample))
		}
	}
}

// approveOffline has the offline keys of some operators approve a proposal.
func (w *world) approveOffline(operators []*host, next *epoch) {
	for _, h := range operators {
		w.use(h, func(ctx context.Context, p *testnet.Peer) {
			book := p.Validator.Successions()
			if proposal := book.Proposal(next.proposal); proposal != nil {
				signed, err := validator.SignApproval(book.Network(), proposal, h.approver)
				if err == nil {
					_, err = p.Validator.SubmitApproval(ctx, next.proposal, signed)
				}
				w.log("the approver of %s approves %s: %v", h.name, short(next.proposal), errorText(err))
			}
		})
	}
}
