//go:build e2e

package search

// accountUniverses returns the universes with ordinary accounts.
func accountUniverses() []universe {
	return []universe{
		{
			name: "equivocation over three slots", balances: []uint16{10}, progress: true,
			payments: []spec{
				{name: "4", from: alice, to: shop, amount: 4, expiry: 9},
				{name: "1", from: alice, to: shop, amount: 1, expiry: 9},
				{name: "44", from: alice, to: shop, amount: 4, seq: 1, prev: "4", expiry: 9},
				{name: "41", from: alice, to: shop, amount: 1, seq: 1, prev: "4", expiry: 9},
				{name: "14", from: alice, to: shop, amount: 4, seq: 1, prev: "1", expiry: 9},
				{name: "11", from: alice, to: shop, amount: 1, seq: 1, prev: "1", expiry: 9},
				{name: "444", from: alice, to: shop, amount: 4, seq: 2, prev: "44", expiry: 9},
				{name: "441", from: alice, to: shop, amount: 1, seq: 2, prev: "44", expiry: 9},
				{name: "414", from: alice, to: shop, amount: 4, seq: 2, prev: "41", expiry: 9},
				{name: "411", from: alice, to: shop, amount: 1, seq: 2, prev: "41", expiry: 9},
				{name: "144", from: alice, to: shop, amount: 4, seq: 2, prev: "14", expiry: 9},
				{name: "141", from: alice, to: shop, amount: 1, seq: 2, prev: "14", expiry: 9},
				{name: "114", from: alice, to: shop, amount: 4, seq: 2, prev: "11", expiry: 9},
				{name: "111", from: alice, to: shop, amount: 1, seq: 2, prev: "11", expiry: 9},
			},
		},
		{
			name: "gaps in the evidence", balances: []uint16{10},
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 4, expiry: 9},
				{name: "T1", from: alice, to: shop, amount: 1, seq: 1, prev: "T0", expiry: 9},
				{name: "T2", from: alice, to: shop, amount: 4, seq: 2, prev: "T1", expiry: 9},
				{name: "T3", from: alice, to: shop, amount: 1, seq: 3, prev: "T2", expiry: 9},
				{name: "T4", from: alice, to: shop, amount: 4, seq: 4, prev: "T3", expiry: 9},
			},
		},
		{
			name: "small rivals in the gaps", balances: []uint16{10},
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 4, expiry: 9},
				{name: "U0", from: alice, to: shop, amount: 1, expiry: 9},
				{name: "T1", from: alice, to: shop, amount: 1, seq: 1, prev: "T0", expiry: 9},
				{name: "T2", from: alice, to: shop, amount: 4, seq: 2, prev: "T1", expiry: 9},
				{name: "U2", from: alice, to: shop, amount: 1, seq: 2, prev: "T1", expiry: 9},
				{name: "T3", from: alice, to: shop, amount: 1, seq: 3, prev: "T2", expiry: 9},
				{name: "T4", from: alice, to: shop, amount: 3, seq: 4, prev: "T3", expiry: 9},
			},
		},
		{
			name: "credits of another account", balances: []uint16{10, 5}, blocks: 2,
			payments: []spec{
				{name: "P", from: alice, to: carol, amount: 10, expiry: 9},
				{name: "c", from: bob, to: shop, amount: 15, expiry: 9, cites: "P"},
				{name: "d", from: carol, to: bob, amount: 10, expiry: 9, cites: "P"},
				{name: "e", from: bob, to: shop, amount: 15, expiry: 9, cites: "d"},
				{name: "f", from: bob, to: shop, amount: 5, seq: 1, prev: "e", expiry: 9, cites: "P"},
			},
		},
		{
			name: "two dishonest validators of seven", balances: []uint16{10}, honest: []uint64{1, 1, 1, 1, 1}, dishonest: 2, ticks: 1,
			payments: []spec{
				{name: "4", from: alice, to: shop, amount: 4, expiry: 2},
				{name: "1", from: alice, to: shop, amount: 1, expiry: 2},
				{name: "44", from: alice, to: shop, amount: 4, seq: 1, prev: "4", expiry: 2},
				{name: "41", from: alice, to: shop, amount: 1, seq: 1, prev: "4", expiry: 2},
				{name: "14", from: alice, to: shop, amount: 4, seq: 1, prev: "1", expiry: 2},
				{name: "444", from: alice, to: shop, amount: 4, seq: 2, prev: "44", expiry: 2},
				{name: "414", from: alice, to: shop, amount: 4, seq: 2, prev: "41", expiry: 2},
			},
		},
		{
			name: "unequal weights", balances: []uint16{10}, honest: []uint64{3, 2, 2, 1}, dishonest: 3, ticks: 2, blocks: 1,
			payments: []spec{
				{name: "4", from: alice, to: shop, amount: 4, expiry: 1},
				{name: "1", from: alice, to: shop, amount: 1, expiry: 2},
				{name: "44", from: alice, to: shop, amount: 4, seq: 1, prev: "4", expiry: 2},
				{name: "14", from: alice, to: shop, amount: 9, seq: 1, prev: "1", expiry: 2},
				{name: "R", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
			},
		},
		{
			name: "an included parent", balances: []uint16{10, 5}, blocks: 3,
			payments: []spec{
				{name: "P", from: alice, to: bob, amount: 10, expiry: 9},
				{name: "c0", from: bob, to: shop, amount: 10, expiry: 9, cites: "P"},
				{name: "c1", from: bob, to: shop, amount: 10, seq: 1, prev: "c0", expiry: 9},
				{name: "c1s", from: bob, to: shop, amount: 5, seq: 1, prev: "c0", expiry: 9},
				{name: "c1p", from: bob, to: shop, amount: 10, seq: 1, prev: "c0", expiry: 9, cites: "P"},
			},
		},
		{
			name: "restart after expiry", balances: []uint16{10}, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "T", from: alice, to: shop, amount: 1, expiry: 1},
				{name: "R", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
				{name: "C", from: alice, to: shop, amount: 9, seq: 1, prev: "T", expiry: 3},
				{name: "U", from: alice, to: shop, amount: 7, expiry: 3},
			},
		},
		{
			name: "a slot above a void one", balances: []uint16{10}, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 1, expiry: 1},
				{name: "T1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", expiry: 3},
				{name: "G0", from: alice, to: shop, amount: 9, restart: 1, expiry: 3},
				{name: "G1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", restart: 1, expiry: 3},
				{name: "R0", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
			},
		},
		{
			name: "competing restarts", balances: []uint16{10}, ticks: 3, blocks: 1,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 1, expiry: 1},
				{name: "T1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", expiry: 2},
				{name: "U0", from: alice, to: shop, amount: 9, expiry: 2},
				{name: "R1", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 4},
				{name: "R2", from: alice, to: shop, amount: 10, prev: restart, restart: 2, expiry: 4},
			},
		},
		{
			name: "two restarts with successors", balances: []uint16{10}, ticks: 3, blocks: 1,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 1, expiry: 1},
				{name: "T1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", expiry: 2},
				{name: "R1", from: alice, to: shop, amount: 4, prev: restart, restart: 1, expiry: 2},
				{name: "R2", from: alice, to: shop, amount: 9, prev: restart, restart: 2, expiry: 4},
				{name: "R21", from: alice, to: shop, amount: 1, seq: 1, prev: "R2", restart: 2, expiry: 4},
				{name: "T2", from: alice, to: shop, amount: 1, seq: 2, prev: "T1", expiry: 3},
			},
		},
		{
			name: "a late QC of the old generation", balances: []uint16{10}, ticks: 2, blocks: 2, premature: 1,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 9, expiry: 2},
				{name: "C1", from: alice, to: shop, amount: 1, seq: 1, prev: "T0", expiry: 3},
				{name: "R1", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
				{name: "R11", from: alice, to: shop, amount: 1, seq: 1, prev: "R1", restart: 1, expiry: 3},
				{name: "S1", from: alice, to: shop, amount: 10, seq: 1, prev: restart, restart: 1, expiry: 3},
			},
		},
		{
			name: "payees of an equivocating payer", balances: []uint16{10, 5}, ticks: 1, blocks: 2, progress: true,
			payments: []spec{
				{name: "T0", from: alice, to: bob, amount: 10, expiry: 2},
				{name: "U0", from: alice, to: shop, amount: 4, expiry: 2},
				{name: "U1", from: alice, to: bob, amount: 6, seq: 1, prev: "U0", expiry: 2},
				{name: "c0", from: bob, to: shop, amount: 12, expiry: 2, cites: "T0"},
				{name: "d0", from: bob, to: shop, amount: 11, expiry: 2, cites: "U1"},
				{name: "c1", from: bob, to: shop, amount: 3, seq: 1, prev: "c0", expiry: 2},
			},
		},
		{
			name: "restarts of payer and payee", balances: []uint16{10, 5}, ticks: 2, blocks: 1,
			payments: []spec{
				{name: "T0", from: alice, to: bob, amount: 10, expiry: 1},
				{name: "R1", from: alice, to: bob, amount: 10, prev: restart, restart: 1, expiry: 3},
				{name: "c0", from: bob, to: shop, amount: 15, expiry: 1, cites: "T0"},
				{name: "d0", from: bob, to: shop, amount: 15, prev: restart, restart: 1, expiry: 3, cites: "R1"},
				{name: "d1", from: bob, to: shop, amount: 1, seq: 1, prev: "d0", restart: 1, expiry: 3},
				{name: "e0", from: bob, to: shop, amount: 5, expiry: 3},
			},
		},
		{
			name: "a credit whose predecessor has no QC", balances: []uint16{10}, ticks: 1, blocks: 2,
			payments: []spec{
				{name: "P0", from: alice, to: shop, amount: 2, expiry: 1},
				{name: "Q0", from: alice, to: shop, amount: 5, expiry: 2},
				{name: "P1", from: alice, to: bob, amount: 8, seq: 1, prev: "P0", expiry: 2},
				{name: "Q1", from: alice, to: bob, amount: 5, seq: 1, prev: "Q0", expiry: 2},
				{name: "c0", from: bob, to: shop, amount: 8, expiry: 2, cites: "P1"},
				{name: "d0", from: bob, to: shop, amount: 5, expiry: 2, cites: "Q1"},
			},
		},
		{
			name: "committee change", balances: []uint16{10}, handover: 1, ticks: 2, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 4, expiry: 1},
				{name: "T1", from: alice, to: shop, amount: 6, seq: 1, prev: "T0", expiry: 1},
				{name: "V0", from: alice, to: shop, amount: 9, expiry: 3, committee: 1},
				{name: "V1", from: alice, to: shop, amount: 1, seq: 1, prev: "V0", expiry: 3, committee: 1},
				{name: "V1t", from: alice, to: shop, amount: 6, seq: 1, prev: "T0", expiry: 3, committee: 1},
				{name: "X0", from: alice, to: shop, amount: 10, prev: restart, restart: 1, expiry: 3, committee: 1},
				{name: "L0", from: alice, to: shop, amount: 8, expiry: 3},
			},
		},
		{
			name: "a credit that is cited twice", balances: []uint16{20, 5}, ticks: 1, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: bob, amount: 10, expiry: 3},
				{name: "U0", from: alice, to: shop, amount: 4, expiry: 3},
				{name: "c0", from: bob, to: shop, amount: 12, expiry: 3, cites: "T0"},
				{name: "c1", from: bob, to: shop, amount: 12, seq: 1, prev: "c0", expiry: 3},
				{name: "c1s", from: bob, to: shop, amount: 3, seq: 1, prev: "c0", expiry: 3, cites: "T0"},
			},
		},
		{
			name: "a cycle of three accounts", balances: []uint16{10, 0, 0}, ticks: 1, blocks: 2, progress: true,
			payments: []spec{
				{name: "a0", from: alice, to: bob, amount: 10, expiry: 3},
				{name: "b0", from: bob, to: carol, amount: 10, expiry: 3, cites: "a0"},
				{name: "c0", from: carol, to: alice, amount: 10, expiry: 3, cites: "b0"},
				{name: "a1", from: alice, to: bob, amount: 10, seq: 1, prev: "a0", expiry: 3, cites: "c0"},
				{name: "b1", from: bob, to: carol, amount: 10, seq: 1, prev: "b0", expiry: 3, cites: "a1"},
				{name: "A0", from: alice, to: carol, amount: 6, expiry: 3},
				{name: "b1x", from: bob, to: shop, amount: 10, seq: 1, prev: "b0", expiry: 3},
			},
		},
		{
			name: "a parent that expires", balances: []uint16{10, 5}, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "P", from: alice, to: bob, amount: 10, expiry: 2},
				{name: "c", from: bob, to: shop, amount: 15, expiry: 2, cites: "P"},
				{name: "l", from: bob, to: shop, amount: 15, expiry: 4, cites: "P"},
				{name: "s", from: bob, to: shop, amount: 5, expiry: 4, cites: "P"},
				{name: "c1", from: bob, to: shop, amount: 5, seq: 1, prev: "c", expiry: 4},
				{name: "r", from: bob, to: shop, amount: 15, prev: restart, restart: 2, expiry: 4, cites: "P"},
				{name: "R", from: alice, to: shop, amount: 10, prev: restart, restart: 2, expiry: 4},
			},
		},
		{
			name: "an outflow that voids credits", balances: []uint16{10, 5}, ticks: 1, blocks: 2, outflows: 1, outflowsBy: []account{alice},
			payments: []spec{
				{name: "P", from: alice, to: bob, amount: 10, expiry: 3},
				{name: "P1", from: alice, to: bob, amount: 1, seq: 1, prev: "P", expiry: 3},
				{name: "c", from: bob, to: shop, amount: 15, expiry: 3, cites: "P"},
				{name: "c1", from: bob, to: shop, amount: 5, seq: 1, prev: "c", expiry: 3},
				{name: "F1", from: alice, to: shop, amount: 5, seq: 1, prev: foreign, expiry: 3},
			},
		},
		{
			name: "children before parents", balances: []uint16{10, 5}, ticks: 1, blocks: 3, premature: 2,
			payments: []spec{
				{name: "P", from: alice, to: bob, amount: 10, expiry: 3},
				{name: "c", from: bob, to: alice, amount: 15, expiry: 3, cites: "P"},
				{name: "c1", from: bob, to: shop, amount: 5, seq: 1, prev: "c", expiry: 3},
				{name: "d1", from: bob, to: shop, amount: 15, seq: 1, prev: reverted + "c", expiry: 3},
				{name: "a1", from: alice, to: shop, amount: 15, seq: 1, prev: "P", expiry: 3, cites: "c"},
				{name: "c2", from: bob, to: shop, amount: 10, seq: 2, prev: "c1", expiry: 3},
			},
		},
		{
			name: "a child that was executed early", balances: []uint16{10, 10}, blocks: 3, premature: 1,
			payments: []spec{
				{name: "f", from: bob, to: alice, amount: 10, expiry: 3},
				{name: "g", from: alice, to: shop, amount: 8, expiry: 3, cites: "f"},
				{name: "h", from: alice, to: shop, amount: 8, seq: 1, prev: "g", expiry: 3},
			},
		},
		{
			name: "an honest payer alone", balances: []uint16{10}, ticks: 4, blocks: 2,
			wallet: &wallet{[]uint16{3, 3}},
		},
		{
			name: "an honest payer with three payments", balances: []uint16{10}, ticks: 4, blocks: 2, partial: 1_000_000,
			wallet: &wallet{[]uint16{3, 3, 3}},
		},
		{
			name: "an honest payer and premature submissions", balances: []uint16{5, 10}, ticks: 3, blocks: 2, premature: 1,
			wallet: &wallet{[]uint16{8, 8}},
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 3},
			},
		},
		{
			name: "an honest payer with a credit from a dishonest one", balances: []uint16{5, 10}, ticks: 3, blocks: 2, outflows: 1, outflowsBy: []account{bob},
			wallet: &wallet{[]uint16{8, 8}},
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 3},
			},
		},
		{
			name: "an honest payer whose parent expires", balances: []uint16{5, 10}, life: 3, ticks: 2, blocks: 1,
			wallet: &wallet{[]uint16{3, 8, 2}},
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 2},
			},
		},
		{
			name: "an honest payer and a new committee", balances: []uint16{10}, handover: 3, ticks: 4, blocks: 1,
			wallet: &wallet{[]uint16{3, 3, 3}},
		},
	}
}
