//go:build e2e

package search

// largeUniverses returns the universes that only the flag -large selects.
func largeUniverses() []universe {
	tree := []spec{
		{name: "4", from: alice, to: bob, amount: 4, expiry: 2},
		{name: "1", from: alice, to: bob, amount: 1, expiry: 3},
		{name: "44", from: alice, to: bob, amount: 4, seq: 1, prev: "4", expiry: 3},
		{name: "41", from: alice, to: shop, amount: 1, seq: 1, prev: "4", expiry: 3},
		{name: "14", from: alice, to: shop, amount: 4, seq: 1, prev: "1", expiry: 2},
		{name: "444", from: alice, to: shop, amount: 4, seq: 2, prev: "44", expiry: 3},
		{name: "414", from: alice, to: bob, amount: 5, seq: 2, prev: "41", expiry: 3},
		{name: "144", from: alice, to: shop, amount: 5, seq: 2, prev: "14", expiry: 3},
	}
	return []universe{
		{
			name: "equivocation during execution", balances: []uint16{10}, ticks: 1, blocks: 3,
			payments: tree,
		},
		{
			name: "equivocation with a payee that spends", balances: []uint16{10, 2}, ticks: 1, blocks: 2,
			payments: append(tree[:7:7], []spec{
				{name: "b", from: bob, to: alice, amount: 6, expiry: 2, cites: "4"},
				{name: "B", from: bob, to: shop, amount: 6, expiry: 3, cites: "44"},
				{name: "b1", from: bob, to: shop, amount: 5, seq: 1, prev: "b", expiry: 3, cites: "414"},
				{name: "a", from: alice, to: shop, amount: 6, seq: 3, prev: "414", expiry: 2, cites: "b"},
			}...),
		},
		{
			name: "restarts in two lanes that pay each other", balances: []uint16{10, 5}, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "T", from: alice, to: bob, amount: 10, expiry: 1},
				{name: "U", from: alice, to: bob, amount: 6, expiry: 2},
				{name: "b", from: bob, to: alice, amount: 15, expiry: 1, cites: "T"},
				{name: "B", from: bob, to: alice, amount: 11, expiry: 2, cites: "U"},
				{name: "R", from: alice, to: bob, amount: 10, prev: restart, restart: 1, expiry: 3},
				{name: "S", from: alice, to: bob, amount: 10, prev: restart, restart: 2, expiry: 4},
				{name: "c", from: bob, to: alice, amount: 15, prev: restart, restart: 1, expiry: 3, cites: "R"},
				{name: "d", from: bob, to: shop, amount: 15, prev: restart, restart: 2, expiry: 4, cites: "S"},
				{name: "R1", from: alice, to: shop, amount: 15, seq: 1, prev: "R", restart: 1, expiry: 3, cites: "c"},
			},
		},
		{
			name: "a cycle with every fault", balances: []uint16{10, 5, 0}, ticks: 2, blocks: 2, premature: 1, outflows: 1, outflowsBy: []account{alice},
			partial: 10_000_000,
			payments: []spec{
				{name: "a", from: alice, to: bob, amount: 10, expiry: 2},
				{name: "A", from: alice, to: carol, amount: 6, expiry: 3},
				{name: "b", from: bob, to: carol, amount: 15, expiry: 2, cites: "a"},
				{name: "c", from: carol, to: alice, amount: 15, expiry: 2, cites: "b"},
				{name: "a1", from: alice, to: bob, amount: 15, seq: 1, prev: "a", expiry: 2, cites: "c"},
				{name: "F", from: alice, to: bob, amount: 5, seq: 1, prev: foreign, expiry: 3},
				{name: "R", from: alice, to: bob, amount: 10, prev: restart, restart: 2, expiry: 4},
				{name: "b1", from: bob, to: shop, amount: 15, seq: 1, prev: "b", expiry: 2, cites: "a1"},
			},
		},
		{
			name: "an honest payer with three payments, unbounded", balances: []uint16{10}, ticks: 4, blocks: 2, partial: maxStates,
			wallet: &wallet{[]uint16{3, 3, 3}},
		},
	}
}
