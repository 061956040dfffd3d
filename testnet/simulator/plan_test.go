package simulator

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	dollar = testnet.Dollar
	cent   = dollar / 100
)

// plan is everything that a seed chooses before a run.
type plan struct {
	seed uint64

	lane         netfile.Lane
	vaultVersion vault.Version
	fork         devchain.Fork
	fifo         bool
	blockTime    time.Duration
	finalityLag  uint64
	roundTrip    time.Duration

	minSettle, defaultLife, maxLife uint64 // seconds
	fees                            bool
	gasInAsset                      bool   // gas is paid in the token of the payments
	sponsorBalance                  uint64 // of each validator
	perPayer                        uint64 // payments per hour
	budget                          uint64 // of each validator per hour; 0 means no limit

	weights    []uint64 // of the validators
	wallets    []walletPlan
	aggregator bool
	board      fastpay.BoardLimits // of validators and wallets

	length time.Duration // of the workload
	pace   time.Duration // mean time between two of its actions
	events []event
}

type walletPlan struct {
	name    string
	balance uint64
	policy  string // a key of policies
	hasGas  bool   // it holds the fee token, so it can settle payments itself
	frugal  bool   // it pays no surcharge, and settles only one payment an hour
}

// event is a fault, a dishonest participant or an operator's action. Shrinking removes events from a plan.
type event struct {
	number     int // position in the complete plan
	kind       *kind
	target     string // a peer, or empty
	at, length time.Duration
}

// dice draws random choices. It is not safe for concurrent use.
type dice struct{ *rand.Rand }

func newDice(seed, stream uint64) dice { return dice{rand.New(rand.NewPCG(seed, stream))} }

// fork returns independent dice for another goroutine.
func (d dice) fork() dice { return newDice(d.Uint64(), d.Uint64()) }

func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

// between returns a number from low to high, both included.
func between[T ~int | ~int64 | ~uint64](d dice, low, high T) T {
	return low + T(d.Uint64N(uint64(high-low)+1))
}

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }

// some returns a random subset in random order.
func some[T any](d dice, from []T, percent int) (subset []T) {
	for _, i := range d.Perm(len(from)) {
		if d.chance(percent) {
			subset = append(subset, from[i])
		}
	}
	return subset
}

// size returns a number from low to high that is at most usual in nearly all cases. Large networks cost much time and
// find few faults that small ones miss.
func (d dice) size(low, usual, high int) int {
	switch n := d.IntN(400); {
	case n == 0:
		return high
	case n < 8:
		return between(d, usual, max(usual, high/3))
	}
	return between(d, low, usual)
}

func newPlan(seed uint64) plan {
	d := newDice(seed, 0)
	p := plan{seed: seed, lane: netfile.PaymentLane, fork: pick(d, devchain.T4, devchain.T12, devchain.T12), fifo: d.chance(50)}
	if seed%2 == 1 {
		p.lane, p.fork, p.vaultVersion = netfile.VaultLane, devchain.T12, pick(d, vault.V1, vault.V2, vault.V2, vault.V2)
	} else if seed%16 == 14 {
		p.lane, p.fork = netfile.SubBlockLane, devchain.T3
	}
	p.blockTime = pick(d, time.Second/2, time.Second, time.Second, 2*time.Second, 2*time.Second, 3*time.Second, 5*time.Second)
	p.finalityLag, p.roundTrip = pick[uint64](d, 0, 1, 1, 2), between(d, 1, 120*time.Millisecond/time.Millisecond)*time.Millisecond
	blocks := p.seconds(3 + p.finalityLag)
	p.minSettle = max(blocks, p.seconds(4)) + 3 + pick[uint64](d, 0, 0, 3, 10)
	p.defaultLife = p.minSettle + pick[uint64](d, 12, 20, 20, 35, 80)
	p.maxLife = max(p.defaultLife+between[uint64](d, 5, 15), p.minSettle+10+p.seconds(p.finalityLag+1)) // section 8
	p.fees, p.gasInAsset = p.vaultVersion != vault.V1 && !p.inSubBlocks() && d.chance(50), d.chance(30)
	p.sponsorBalance = pick[uint64](d, ample, ample, ample, ample, dollar, 20*cent)
	p.perPayer = noPayerLimit
	if d.IntN(6) == 5 {
		p.perPayer = 30
	}
	if d.chance(8) {
		p.budget = 15 * cent
	}

	p.weights = make([]uint64, pick(d, d.size(1, 5, 22), 4))
	heaviest := pick[uint64](d, 1, 1, 3, 10)
	for i := range p.weights {
		p.weights[i] = between(d, 1, heaviest)
	}
	for i := range d.size(3, 4, 100) {
		p.wallets = append(p.wallets, walletPlan{
			name: fmt.Sprintf("wallet-%d", i+1), balance: pick[uint64](d, cent, 2*dollar, 5*dollar, 20*dollar),
			policy: pick(d, "default", "certified", "certified", "certified", "limited", "finalized"), hasGas: d.chance(70),
			frugal: d.chance(15),
		})
	}
	p.wallets[0].balance, p.aggregator = 20*dollar, d.chance(30)
	p.length, p.pace = between[time.Duration](d, 15, 45)*time.Second, between[time.Duration](d, 1_000, 3_000)*time.Millisecond
	p.addEvents(d)
	p.addAbuse()
	p.addOperation()
	p.addAbsentPayer()
	p.addOtherNode()
	p.addBrokenLinks()
	if p.board = fastpay.DefaultBoardLimits(); p.evicts() {
		p.board.Settled = pick(d, 0, 2, 8)
	}
	return p
}

// No run uses up this balance or reaches this number of payments.
const (
	ample        = 10_000 * dollar
	noPayerLimit = 3_600
)

// addEvents draws events of a few kinds only, so that each kind is sometimes frequent and sometimes absent.
func (p *plan) addEvents(d dice) {
	var enabled []*kind
	for i := range kinds {
		if k := &kinds[i]; (k.possible == nil || k.possible(p)) && d.chance(k.percent) {
			enabled = append(enabled, k)
		}
	}
	if d.chance(5) {
		return // a healthy network, on which no alarm may be raised
	}
	for _, k := range enabled {
		for range between(d, 1, k.most) {
			e := event{kind: k, at: between(d, 0, p.length), length: pick[time.Duration](d, 1, 3, 8, 20, 20, 50) * time.Second}
			e.at, e.length = e.at.Truncate(time.Millisecond), between(d, e.length/2, e.length).Truncate(time.Millisecond)
			if k.targets != nil {
				e.target = pick(d, k.targets(p)...)
			}
			p.events = append(p.events, e)
		}
	}
	slices.SortStableFunc(p.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for i := range p.events {
		p.events[i].number = i
	}
}

// seconds returns the duration of a number of blocks by the network file, which rounds block times up to a second.
func (p *plan) seconds(blocks uint64) uint64 { return blocks * max(1, uint64(p.blockTime/time.Second)) }

func (p *plan) blocks(n uint64) time.Duration { return time.Duration(p.seconds(n)) * time.Second }

// evicts reports whether peers keep few finished payments. No run reaches the default limit.
func (p *plan) evicts() bool { return p.seed%7 == 6 }

// narrows reports whether wallets read only their own lanes in most blocks. No run has enough payments to cause that.
func (p *plan) narrows() bool { return p.seed%5 == 3 }

// lean returns the limits of a wallet or an aggregator. In some seeds only these evict, so validators can still supply the
// payments that they have missed.
func (p *plan) lean(limits fastpay.BoardLimits) fastpay.BoardLimits {
	if p.seed%7 == 5 {
		limits.Settled = 1
	}
	return limits
}

func (p *plan) inVault() bool { return p.lane == netfile.VaultLane }

func (p *plan) inAccounts() bool { return !p.inVault() }

func (p *plan) inSubBlocks() bool { return p.lane == netfile.SubBlockLane }

// mayChangeCommittee is false with sub-block lanes, because the embedded chain has a fixed set of nodes.
func (p *plan) mayChangeCommittee() bool { return !p.inSubBlocks() }

// wealthy reports whether the validators can pay for any number of payments.
func (p *plan) wealthy() bool { return p.sponsorBalance == ample && p.budget == 0 }

func (p *plan) hasPolicies() bool { return p.fork == devchain.T12 }

// transfersFees reports whether fees are transfers to the sponsors, to which policies apply.
func (p *plan) transfersFees() bool { return p.fees && !p.inVault() && p.hasPolicies() }

func (p *plan) validators() (names []string) {
	for i := range p.weights {
		names = append(names, testnet.ValidatorName(i))
	}
	return names
}

func (p *plan) walletNames() (names []string) {
	for _, w := range p.wallets {
		names = append(names, w.name)
	}
	return names
}

func (p *plan) peers() []string {
	names := slices.Concat(p.validators(), p.walletNames())
	if p.aggregator {
		names = append(names, testnet.AggregatorName(0))
	}
	return names
}

// has reports whether the plan has an event of a kind.
func (p *plan) has(kind string) bool {
	return slices.ContainsFunc(p.events, func(e event) bool { return e.kind.name == kind })
}

// name returns a name for a peer that only this event uses.
func (e event) name(role string) string { return fmt.Sprintf("%s-%d", role, e.number) }

func (e event) String() string {
	return strings.TrimSpace(e.kind.name + " " + e.target)
}

func (p *plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "lane %s, vault version %d, fork %s, fifo %t, block time %s, finality lag %d, round trip %s\n",
		p.lane, p.vaultVersion, p.fork, p.fifo, p.blockTime, p.finalityLag, p.roundTrip)
	fmt.Fprintf(&b, "min_settle %d s, default_life %d s, max_life %d s, fees %t, gas in the asset %t, sponsors %s, budget %s, %d payments per payer\n",
		p.minSettle, p.defaultLife, p.maxLife, p.fees, p.gasInAsset, money(p.sponsorBalance), money(p.budget), p.perPayer)
	fmt.Fprintf(&b, "validators %v with weights %v, aggregator %t, %d finished payments in memory\n", p.validators(), p.weights, p.aggregator, p.board.Settled)
	for _, w := range p.wallets {
		fmt.Fprintf(&b, "%s: %s, policy %s, gas %t, frugal %t\n", w.name, money(w.balance), w.policy, w.hasGas, w.frugal)
	}
	fmt.Fprintf(&b, "an action every %s for %s\n", p.pace, p.length)
	for _, e := range p.events {
		fmt.Fprintf(&b, "event %d: %s at %s for %s\n", e.number, e, e.at, e.length)
	}
	return b.String()
}

func money[T int64 | uint64](units T) string { return fmt.Sprintf("$%.6f", float64(units)/dollar) }
