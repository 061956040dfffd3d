package main

// The Board counts the votes of a QC again. These edits make it rely on the verification.
var (
	trustQC = boardVotes.before("AddQC", "if known {", `if !rec.proved() { rec.weight = rec.committee.Quorum();
		if !rec.final { b.toggleProof(rec) }; b.paths.resolved(rec); b.certify(rec); b.markChanged(rec) }`)
	assembleAnyQC = qc.never("NewQC", "weight < c.Quorum()")
)

// objects are the mutants of section 1.
var objects = []mutant{
	behavior("quorum", "1: a quorum is more than two thirds of the weight",
		committee.replace("QuorumOf", "2*total/3 + 1", "(total+1)/2")),
	behavior("quorum-suffices", "1: payments are certified while less than a third of the weight is down",
		committee.replace("QuorumOf", "2*total/3 + 1", "total")),
	behavior("chain-id", "1: a payment is for the committee's chain",
		envelope.never("check", "e.ChainID != c.ChainID()")),
	behavior("recipient", "1: the recipient is not zero, a token or a virtual address",
		envelope.before("check", "return checkRecipient(", "return nil")),
	behavior("listed-asset", "1: the network file lists the asset", rules.never("checkPolicy", "!ok")),
	behavior("listed-max-fee", "1: the network file lists max_fee",
		rules.always("checkPolicy", "e.MaxFee.Eq(&r.cfg.MaxFees[i])")),
	behavior("sponsor-as-payer", "1: the sender is not a sponsor",
		rules.never("checkPolicy", "r.epochs.Load().sponsors[e.Sender]")),
	behavior("payer-signature", "1: the signature is the sender's",
		tx.never("verifyTx", "sender != body.Envelope.Sender")),
	behavior("vote-signature", "1: every certificate verifies",
		file("fastpay/sigcache.go").first("verify", "return true")),
	behavior("qc-weight", "1: the signers of a QC weigh a quorum",
		qc.never("verifyQC", "qc.weight < c.Quorum()"), trustQC, assembleAnyQC),
	behavior("qc-distinct", "1: the signers of a QC are distinct",
		qc.never("verifyQC", "cb.Signer <= body.Certificates[i-1].Signer"), trustQC, assembleAnyQC),
	behavior("qc-committee", "1: the votes of a QC are of the payment's committee",
		boardVotes.replace("storeVote", "rec.tx.env.CommitteeID != committee.id", "int(v.signer) >= rec.committee.Len()"),
		qc.never("NewQC", "cert.committee.ID() != c.ID()")),

	behavior("evidence-slot", "1: evidence has two payments of one slot",
		evidence.never("sameSlot", "a.lane != b.lane"), evidence.never("sameSlot", "a.env.Seq != b.env.Seq")),
	behavior("evidence-ids", "1: evidence has two different payments", evidence.never("sameSlot", "a.id == b.id")),
	decision("evidence-committee", "1: evidence has two payments of one committee",
		evidence.never("sameSlot", "a.env.CommitteeID != b.env.CommitteeID")),
	decision("evidence-restart", "1: a valid restart does not convict a payer",
		evidence.never("verifyPayerEvidence", "b.env.Restart >= a.env.ValidBefore")),
	decision("evidence-generation", "1: votes in different generations do not convict a validator",
		evidence.never("verifyValidatorEvidence", "a.env.Restart != b.env.Restart")),
	behavior("evidence-signer", "1: evidence has two votes of one validator",
		evidence.never("verifyValidatorEvidence", "voteA.signer != voteB.signer")),
	behavior("evidence-batch", "1: each batch in evidence contains its payment",
		evidence.never("verifyValidatorEvidence", "!namesA || !namesB")),

	behavior("succession-quorum", "1: a quorum of the predecessor signs a succession",
		succession.never("ParseSuccession", "weight < c.Quorum()")),
	behavior("succession-signature", "1: all signatures of a succession verify",
		succession.before("VerifyWord", "if !c.verify(", "return nil"),
		succession.skip("VerifyWordFor", "if !c.scheme.verifyAppointment(")),
}

// limits are the mutants of those limits of sections 1, 4.6 and 8 that decide whether a payment gets a vote.
var limits = []mutant{
	behavior("min-amount", "1: the amount reaches min_amount", rules.never("checkPolicy", "e.Amount.Lt(&a.MinAmount)")),
	behavior("self-payment", "1: the recipient is not the sender", envelope.never("check", "e.Recipient == e.Sender")),
	behavior("low-s", "1: a signature has a low s", file("tempo/tx76/secp256k1.go").first("lowS", "return true")),
	behavior("parents-order", "1: the parents ascend strictly", envelope.never("check", "e.Parents[i-1].Cmp(e.Parents[i]) >= 0")),
	behavior("parents-count", "8: a payment cites at most 8 parents", envelope.never("check", "len(e.Parents) > MaxParents")),
	behavior("open-votes", "8: a validator has at most 32 votes above a lane's last certified slot",
		ledger.never("checkTimes", "l.uncertified(tx, lane, v) >= MaxDepth")),
	behavior("credit-depth", "8: a chain of pending credits has at most 32 payments", ledgerPath.always("credit", "s.depth <= MaxDepth")),
	behavior("work-budgets", "8: a stranger's work is limited", file("p2p/internal/quota/budget.go").first("take", "return true")),
	behavior("pool-retry", "4.6: a payment that may become valid is kept and retried", pool.first("add", "return false")),
	behavior("penniless-policy", "4.6: no policy is read for a penniless payment", ledger.never("Decide", "l.board.Penniless(tx, snap)")),
	behavior("penniless-dormant", "4.6: a block does not retry a penniless payment of an unchanged account",
		pool.always("wake", "changed.Has(tx.Sender())")),
	behavior("penniless-wake", "4.6: a change of its account retries a penniless payment", pool.skip("wake", "p.setDormant(tx, false)")),
	behavior("penniless-evicted", "4.6: a full pool evicts penniless payments first",
		pool.replace("add", "p.dormant.Front()", "cmp.Or(p.order.Front(), p.dormant.Front())")),
	behavior("evict-after-booking", "8: a wallet evicts a payment only after booking it", remnant.first("RetainFrom", "return")),
}
