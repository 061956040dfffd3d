//go:build e2e

package search

// lateTick is a time at which every payment has expired.
const lateTick = 35

// checkWallet checks that nobody can keep the honest payer from paying.
func (s *search) checkWallet(st *state, now situation) {
	for v := range s.honest {
		if k := s.voterAt(st, now, v, now.block); s.checked.liveness.first(k) {
			s.checkNextPayment(k)
		}
		s.checkRefusals(st, now, v)
	}
}

// checkNextPayment checks that a validator with all evidence votes for the wallet's next payment: now, unless the wallet
// or its last payment is still waiting, and in any case once everything has expired.
func (s *search) checkNextPayment(v voter) {
	l := s.accounts.values[v.snapshot]
	if l.balance[alice] <= s.fee {
		return
	}
	for _, l.tick = range []uint8{l.tick, lateTick} {
		snapshot := s.snapshotID(l)
		tx, committee, err := s.plan(planKey{evidence{s.walletPayments(v.signed), v.certified, v.signed}, snapshot, 1})
		if err != nil {
			if l.tick == lateTick {
				s.violate("the honest payer cannot pay even after every payment has expired: %v", err)
			}
			continue
		}
		if below, ok := s.byID[tx.Envelope().Prev]; ok && !v.certified.has(below) && tx.Seq() > uint64(l.nonce[alice]) && l.tick != lateTick {
			continue
		}
		if err := s.newPeer(evidence{v.promised, v.certified, v.signed}).decide(tx, committee, s.snapshots[snapshot]); err != nil {
			s.violate("a validator with votes for %s refuses the honest payer's next payment at tick %d: %v", s.names(v.promised), l.tick, err)
		}
	}
}

// checkRefusals checks that no permanent refusal of the wallet's payments is due to missing evidence or an old block.
func (s *search) checkRefusals(st *state, now situation, v int) {
	asked := s.walletPayments(now.signed) &^ st.votes[v]
	if asked == 0 {
		return
	}
	decide := func(e evidence, index uint8) decisions {
		return s.decide(decisionKey{e, asked, s.snapshotOf[st.chain[index]]})
	}
	all := evidence{st.votes[v], now.certified, now.signed}
	informed := decide(all, st.reads[v])
	if wrong := decide(evidence{promised: st.votes[v]}, st.reads[v]).permanent & informed.votes; wrong != 0 {
		s.violate("a validator with votes for %s refuses %s permanently, but would vote with more evidence", s.names(st.votes[v]), s.names(wrong))
	}
	for index := st.reads[v] + 1; index < st.length && informed.permanent != 0; index++ {
		if wrong := informed.permanent & decide(all, index).votes; wrong != 0 {
			s.violate("a validator with votes for %s refuses %s permanently, but would vote at a later block", s.names(st.votes[v]), s.names(wrong))
		}
	}
}

// checkProgress checks that a validator with all evidence votes for a payment that follows the certified ones of alice,
// even if it has voted for their rivals.
func (s *search) checkProgress(st *state, now situation) {
	for v := range s.honest {
		k := s.voterAt(st, now, v, now.block)
		if now.certified == 0 || !s.checked.progress.first(k) {
			continue
		}
		s.checkRestoredWallet(k)
		tx, committee, err := s.plan(planKey{evidence{qcs: k.certified, txs: k.signed}, k.snapshot, 1})
		if err != nil {
			continue
		}
		free := true
		for i := range k.promised.all() {
			free = free && (s.payments[i].from != alice || uint64(s.payments[i].seq) < tx.Seq())
		}
		if err := s.newPeer(evidence{k.promised, k.certified, k.signed}).decide(tx, committee, s.snapshots[k.snapshot]); free && err != nil {
			s.violate("a validator with votes for %s refuses the payment that follows the certified %s: %v", s.names(k.promised), s.names(k.certified), err)
		}
	}
}

// checkRestoredWallet checks that a wallet which holds only one live QC of its lane signs no rival of the payments that
// this QC certifies.
func (s *search) checkRestoredWallet(v voter) {
	for i := range s.live(&s.accounts.values[v.snapshot], v.certified).all() {
		if p := s.payments[i]; p.from == alice {
			if tx, _, err := s.plan(planKey{evidence{qcs: only(i)}, v.snapshot, 1}); err == nil && tx.Seq() <= uint64(p.seq) {
				s.violate("I10: a wallet with the QC of %s signs a payment for slot %d", p.name, tx.Seq())
			}
		}
	}
}
