package main

// contract holds the mutants of the vault's contract. Version 1 has the same rules, but its code is left as it is.
var contract = []mutant{
	behavior("contract-quorum", "11: the contract executes only payments with a quorum", vaultV2.never("weights[i] < quorum")),
	behavior("contract-vote", "11: the contract verifies each vote", vaultV2.never("by != address(uint160(member))")),
	behavior("contract-repeated-vote", "11: the contract counts a member's vote for a list once",
		vaultV2.never("v.signer <= votes[i - 1].signer")),
	behavior("contract-repeated-proof", "11: the contract counts a member's vote for a payment once",
		vaultV2.never("!follows(proofs[i - 1], p)")),
	behavior("contract-seq", "11: the contract executes only a lane's next payment", vaultV2.never("p.seq != a.next")),
	behavior("contract-expiry", "11: the contract executes no expired payment", vaultV2.never("block.timestamp >= p.validBefore")),
	behavior("contract-epoch", "11: the contract executes no payment that outlives its epoch", vaultV2.never("p.validBefore > end")),
	behavior("contract-funds", "11: the contract executes only payments that the balance covers",
		vaultV2.never("a.balance < debit"), vaultV2.replace("uint128(debit)", "debit > a.balance ? a.balance : uint128(debit)")),
	behavior("contract-frozen", "11: the contract executes no payment of a frozen payer",
		vaultV2.never("!POLICIES.isAuthorizedSender(Token(p.asset).transferPolicyId(), p.from)")),
	behavior("contract-signature", "11: the contract verifies the payer's signature", vaultV2.never("!isSigned(p, id)")),
	behavior("contract-payout-gas", "11: a payout requires 1,000,000 gas", vaultV2.never("gasleft() < PAYOUT_GAS")),
	behavior("contract-refused-payout", "11: a payout that its payee refuses is credited inside", vaultV2.never("bytes32(answer) == 0")),
	behavior("contract-fees", "11: the caller of settle receives the fees", vaultV2.replace("p.fee == 0", "true")),
	behavior("contract-deposit", "11: the contract takes no deposit while it holds less than it owes",
		vaultV2.never("Token(asset).balanceOf(address(this)) < totals[asset]")),
	behavior("exit-owner", "11: only the owner of an account exits", vaultV2.never("msg.sender != owner")),
	behavior("exit-once", "11: a repeated request does not postpone an exit", vaultV2.never("a.exit != 0")),
	behavior("exit-requested", "11: only a requested exit can be completed", vaultV2.never("a.exit == 0")),
	behavior("exit-delay", "11: an exit is completed only after the delay", vaultV2.never("block.timestamp < a.exit")),
	behavior("appoint-quorum", "11: a quorum appoints the successor", vaultV2.never("weight < quorumOf(old.members)")),
	behavior("appoint-once", "11: a committee appoints one successor", vaultV2.replace("office.end == 0 || office.relieved", "office.end == 0")),
	behavior("appoint-ends-epoch", "11: an appointment ends the old epoch when the new one starts", vaultV2.never("next.start < office.end")),
	behavior("creation-delay", "11: the constructor bounds the exit delay", vaultV2.never("delay_ > MAX_DELAY")),
	behavior("creation-members", "11: the members of a committee are distinct", vaultV2.never("uint160(c.members[j]) == uint160(member)")),
}

// checksAtStart holds the mutants of the checks that a starting peer applies to the vault.
var checksAtStart = []mutant{
	behavior("start-code", "11: the vault has the runtime code of its version", custody.never("verifyCreation", "code != version.CodeHash()")),
	behavior("start-committee", "11: the vault knows the committee", custody.never("checkCommittees", "end == 0")),
	behavior("start-short-delay", "11 d: the exit delay is at least max_life", custody.never("exitDelay", "delay < rules.MaxLife()")),
	behavior("start-long-delay", "11: the exit delay is at most a day", custody.never("exitDelay", "delay > vault.MaxDelay")),
	behavior("start-address", "11: a version 2 vault is at the address of the genuine creation", custody.never("verifyCreation", "contract != want")),
	behavior("start-creation", "11: a version 1 vault was created by the genuine code",
		custody.never("checkCreatingTransaction", "!bytes.Equal(code, vault.V1.EncodeCreation(vaultlist.CommitteeOf(first), delay))")),
	behavior("start-later-call", "11: a version 1 vault was not created by a later call",
		file("tempo/creation.go").never("VaultCreation", "len(tx.Calls) > 1")),
}
