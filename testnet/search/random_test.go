//go:build e2e

package search

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// generator draws a universe.
type generator struct {
	*rand.Rand
	universe
}

// randomUniverse returns the universe of a seed. Its payments equivocate, follow and cite each other, and restart lanes.
// Odd seeds select a vault.
func randomUniverse(seed uint64) universe {
	g := generator{rand.New(rand.NewPCG(seed, 0xa11e6)), universe{partial: 100_000}}
	for range 1 + g.IntN(3) {
		g.balances = append(g.balances, pick(g.Rand, []uint16{0, 5, 10, 10, 20}))
	}
	g.balances[alice] = max(g.balances[alice], 10)
	g.ticks, g.blocks = g.below(4), g.below(3)
	if g.vault = seed%2 == 1; g.vault {
		g.vaultBounds()
	} else {
		g.accountBounds()
	}
	if g.ticks > 1 && g.chance(10) {
		g.handover = 1 + g.below(g.ticks-1)
	}
	for n := 5 + g.IntN(5); len(g.payments) < n; {
		if p := g.payment(); p.seq <= 3 {
			g.payments = append(g.payments, p)
		}
	}
	return g.universe
}

func (g *generator) accountBounds() {
	if g.blocks > 0 && g.chance(25) {
		g.premature = 1
	}
	if g.chance(20) {
		g.outflows, g.outflowsBy = 1, []account{g.payer()}
	}
}

func (g *generator) vaultBounds() {
	g.fee = uint16(g.IntN(2))
	if g.ticks > 1 && g.chance(40) {
		g.maxLife, g.exits = 2, []account{g.payer()}
	}
}

func pick[T any](rng *rand.Rand, values []T) T { return values[rng.IntN(len(values))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) below(n uint8) uint8 { return uint8(g.IntN(int(n))) }

func (g *generator) payer() account { return account(g.IntN(len(g.balances))) }

func (g *generator) payment() spec {
	p := spec{name: fmt.Sprint("p", len(g.payments)), from: alice, to: shop, expiry: 1 + g.below(g.ticks+2)}
	if g.chance(50) {
		p.from = g.payer()
	}
	if to := g.payer(); to != p.from && g.chance(90) {
		p.to = to
	}
	if g.handover > 0 && g.chance(50) {
		p.committee = 1
	}
	if g.vault {
		p.payout, p.fee = g.chance(15), g.fee
		if g.chance(20) {
			p.fee = uint16(g.IntN(3))
		}
	}
	g.place(&p)
	g.fund(&p)
	return p
}

// place chooses a payment's slot, predecessor and generation.
func (g *generator) place(p *spec) {
	var lane []spec
	for _, other := range g.payments {
		if other.from == p.from {
			lane = append(lane, other)
		}
	}
	switch {
	case g.ticks > 0 && g.chance(30): // a new generation, with or without a restart
		p.restart = 1 + g.below(g.ticks)
		p.expiry = p.restart + 1 + g.below(2)
		opens := 80
		if len(lane) > 0 && g.chance(40) {
			below := pick(g.Rand, lane)
			p.seq, p.prev, opens = below.seq+1, below.name, 40
		}
		if g.chance(opens) {
			p.prev = restart
		}
	case len(lane) > 0 && g.chance(70): // a successor
		below := pick(g.Rand, lane)
		p.seq, p.prev, p.restart, p.committee = below.seq+1, below.name, below.restart, below.committee
		if g.outflows > 0 && g.chance(15) {
			p.prev, p.restart = foreign, 0
		} else if g.premature > 0 && g.chance(15) {
			p.prev, p.restart = reverted+below.name, 0
		}
	case len(lane) > 0 && g.chance(50): // a rival
		rival := pick(g.Rand, lane)
		p.seq, p.prev, p.restart, p.committee = rival.seq, rival.prev, rival.restart, rival.committee
	}
}

// fund chooses a payment's parents and amount.
func (g *generator) fund(p *spec) {
	funds := g.balances[p.from]
	var parents []string
	for _, k := range g.Perm(len(g.payments)) {
		parent := g.payments[k]
		if len(parents) < 2 && (parent.to == p.from && g.chance(60) || g.chance(2)) {
			parents, funds = append(parents, parent.name), funds+parent.amount
			if g.chance(70) {
				p.expiry = min(p.expiry, parent.expiry)
			}
		}
	}
	p.cites, p.amount = strings.Join(parents, " "), max(funds, p.fee+1)-p.fee
	if g.chance(60) {
		p.amount = 1 + uint16(g.IntN(int(p.amount)))
	}
}
