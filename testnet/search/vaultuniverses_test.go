//go:build e2e

package search

// vaultUniverses returns the universes whose money is in a vault.
func vaultUniverses() []universe {
	universes := []universe{
		{
			// The contract skips a payment that comes before its credit, and executes one that the balance covers.
			name: "children before parents", balances: []uint16{10, 10, 5}, ticks: 1, blocks: 3,
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 3},
				{name: "a0", from: alice, to: shop, amount: 8, expiry: 3, cites: "P"},
				{name: "a1", from: alice, to: carol, amount: 8, seq: 1, prev: "a0", expiry: 3},
				{name: "a2", from: alice, to: shop, amount: 4, seq: 2, prev: "a1", expiry: 4},
				{name: "c0", from: carol, to: shop, amount: 13, expiry: 3, cites: "a1"},
			},
		},
		{
			// Refused payments share slots with certified ones, and cite credits that are refused or expire early.
			name: "refused payments", balances: []uint16{10, 5}, ticks: 2, blocks: 2,
			payments: []spec{
				{name: "X", from: bob, to: alice, amount: 50, expiry: 4},
				{name: "P", from: bob, to: alice, amount: 5, expiry: 2},
				{name: "T0", from: alice, to: shop, amount: 4, expiry: 4},
				{name: "U0", from: alice, to: shop, amount: 60, expiry: 4, cites: "X P"},
				{name: "T1", from: alice, to: shop, amount: 6, seq: 1, prev: "T0", expiry: 4},
				{name: "U1", from: alice, to: shop, amount: 7, seq: 1, prev: "T0", expiry: 4, cites: "X"},
			},
		},
		{
			name: "a predecessor whose QC is withheld", balances: []uint16{10, 0}, ticks: 2, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 2, expiry: 2},
				{name: "U0", from: alice, to: shop, amount: 9, expiry: 3},
				{name: "T1", from: alice, to: bob, amount: 8, seq: 1, prev: "T0", expiry: 4},
				{name: "b0", from: bob, to: shop, amount: 8, expiry: 2, cites: "T1"},
				{name: "B0", from: bob, to: shop, amount: 8, expiry: 4, cites: "T1"},
			},
		},
		{
			// The contract ignores prev and restart.
			name: "a slot that is used again", balances: []uint16{10}, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 1, expiry: 1},
				{name: "T1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", expiry: 2},
				{name: "R0", from: alice, to: shop, amount: 5, prev: restart, restart: 1, expiry: 4},
				{name: "R1", from: alice, to: shop, amount: 5, seq: 1, prev: "R0", restart: 1, expiry: 4},
				{name: "S0", from: alice, to: shop, amount: 10, prev: restart, restart: 2, expiry: 4},
			},
		},
		{
			name: "an exit of the payer", balances: []uint16{10, 5}, maxLife: 2, ticks: 3, blocks: 1, exits: []account{alice},
			payments: []spec{
				{name: "T0", from: alice, to: shop, amount: 4, expiry: 2},
				{name: "U0", from: alice, to: shop, amount: 10, expiry: 3},
				{name: "T1", from: alice, to: shop, amount: 6, seq: 1, prev: "T0", expiry: 4},
			},
		},
		{
			name: "an exit of a credit's payer", balances: []uint16{0, 10}, maxLife: 2, ticks: 3, blocks: 1, exits: []account{bob},
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 2},
				{name: "Q", from: bob, to: alice, amount: 10, expiry: 3},
				{name: "p", from: alice, to: shop, amount: 10, expiry: 3, cites: "P"},
				{name: "q", from: alice, to: shop, amount: 10, expiry: 3, cites: "Q"},
			},
		},
		{
			name: "a credit after an exit", balances: []uint16{10, 10}, maxLife: 2, ticks: 2, blocks: 1, exits: []account{alice},
			payments: []spec{
				{name: "P", from: bob, to: alice, amount: 10, expiry: 4},
				{name: "a0", from: alice, to: shop, amount: 10, expiry: 4, cites: "P"},
				{name: "A0", from: alice, to: shop, amount: 20, expiry: 4, cites: "P"},
			},
		},
		{
			name: "payouts", balances: []uint16{10, 5}, ticks: 1, blocks: 3,
			payments: []spec{
				{name: "O", from: alice, to: bob, amount: 6, payout: true, expiry: 3},
				{name: "P", from: alice, to: bob, amount: 4, seq: 1, prev: "O", expiry: 3},
				{name: "o", from: bob, to: shop, amount: 11, expiry: 3, cites: "O"},
				{name: "b0", from: bob, to: shop, amount: 2, expiry: 3, cites: "P"},
				{name: "b1", from: bob, to: shop, amount: 7, payout: true, seq: 1, prev: "b0", expiry: 3},
				{name: "B1", from: bob, to: shop, amount: 13, seq: 1, prev: "b0", expiry: 3, cites: "P"},
			},
		},
		{
			// The closure of b0 contains a payout to its payer, which must not stand in for a credit that the payee lacks.
			name: "a payout beside a credit", balances: []uint16{10, 0, 6}, blocks: 1,
			payments: []spec{
				{name: "O", from: alice, to: bob, amount: 6, payout: true, expiry: 3},
				{name: "P", from: alice, to: bob, amount: 4, seq: 1, prev: "O", expiry: 3},
				{name: "Q", from: carol, to: bob, amount: 6, expiry: 3},
				{name: "b0", from: bob, to: shop, amount: 10, expiry: 3, cites: "P Q"},
			},
		},
		{
			name: "fees", balances: []uint16{10, 5}, fee: 1, ticks: 1, blocks: 2,
			payments: []spec{
				{name: "free", from: alice, to: shop, amount: 10, expiry: 3},
				{name: "P", from: alice, to: bob, amount: 4, fee: 2, expiry: 3},
				{name: "P1", from: alice, to: shop, amount: 4, fee: 1, seq: 1, prev: "P", expiry: 3},
				{name: "b0", from: bob, to: shop, amount: 2, fee: 2, expiry: 3, cites: "P"},
				{name: "B0", from: bob, to: shop, amount: 9, fee: 1, expiry: 3, cites: "P"},
				{name: "b1", from: bob, to: shop, amount: 1, fee: 1, seq: 1, prev: "b0", expiry: 3},
			},
		},
		{
			name: "a cycle of three accounts", balances: []uint16{10, 0, 0}, ticks: 1, blocks: 2,
			payments: []spec{
				{name: "a0", from: alice, to: bob, amount: 10, expiry: 3},
				{name: "b0", from: bob, to: carol, amount: 10, expiry: 3, cites: "a0"},
				{name: "c0", from: carol, to: alice, amount: 10, expiry: 2, cites: "b0"},
				{name: "a1", from: alice, to: shop, amount: 10, seq: 1, prev: "a0", expiry: 2, cites: "c0"},
				{name: "A0", from: alice, to: carol, amount: 6, expiry: 3},
			},
		},
		{
			// From the handover on, the first committee's keys certify all of its payments.
			name: "a replaced committee that signs everything", balances: []uint16{10, 5}, handover: 2, ticks: 3, blocks: 2,
			payments: []spec{
				{name: "T0", from: alice, to: bob, amount: 4, expiry: 2},
				{name: "L0", from: alice, to: bob, amount: 10, expiry: 4},
				{name: "V0", from: alice, to: shop, amount: 10, expiry: 4, committee: 1},
				{name: "V1", from: alice, to: shop, amount: 6, seq: 1, prev: "T0", expiry: 4, committee: 1},
				{name: "b0", from: bob, to: shop, amount: 15, expiry: 4, cites: "L0", committee: 1},
				{name: "B0", from: bob, to: shop, amount: 9, expiry: 4, cites: "T0", committee: 1},
			},
		},
		{
			name: "an honest payer with fees", balances: []uint16{5, 10}, fee: 1, ticks: 2, blocks: 2,
			wallet:   &wallet{[]uint16{6, 5}},
			payments: []spec{{name: "P", from: bob, to: alice, amount: 9, fee: 1, expiry: 3}},
		},
	}
	for i := range universes {
		universes[i].name, universes[i].vault = "vault/"+universes[i].name, true
	}
	return universes
}
