package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/urfave/cli/v3"
)

// settleRaise is how often the tip is doubled after each transaction that no block took.
const settleRaise = 2

// What the chain has made of a payment when vault settle ends.
const (
	settledNow     = "settled" // by a transaction of this command
	settledAlready = "already" // by another one
	notSettled     = "unsettled"
)

// settledPayment is what the chain has made of a payment.
type settledPayment struct {
	TxID   string  `json:"tx_id"`
	Result string  `json:"result"`
	TxHash *string `json:"chain_tx_hash"`    // null if it is unsettled
	Reason string  `json:"reason,omitempty"` // why it is
}

func (p settledPayment) String() string {
	switch p.Result {
	case settledNow:
		return fmt.Sprintf("payment %s is settled, by transaction %s", p.TxID, *p.TxHash)
	case settledAlready:
		return fmt.Sprintf("payment %s was settled already, by transaction %s", p.TxID, *p.TxHash)
	}
	return fmt.Sprintf("payment %s is not settled: %s", p.TxID, p.Reason)
}

func settleVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if !cmd.Args().Present() {
		return fail(exitUsage, "vault settle wants at least one FILE, as allegro qc get writes it")
	}
	return inVault(ctx, cmd, func(s *safe) error {
		var qcs []*fastpay.QC
		for _, path := range cmd.Args().Slice() {
			data, name, err := readQCNamed(cmd, path)
			if err != nil {
				return err
			}
			qc, err := verifiedQC(s.rules, data, name)
			if err != nil {
				return err
			}
			qcs = append(qcs, qc)
		}
		return s.settle(ctx, qcs, nil, asJSON)
	})
}

// settling is one run of vault settle.
type settling struct {
	*safe
	wanted  map[fastpay.ID]bool
	refused map[fastpay.ID]vault.Result
	sent    []common.Hash // transactions that a block has
}

// settle brings the wanted payments to the chain, with those of the others and of the home's that they rely on.
func (s *safe) settle(ctx context.Context, wanted, others []*fastpay.QC, asJSON bool) error {
	order, err := s.pending(ctx, wanted, others)
	if err != nil {
		return err
	}
	run := settling{safe: s, wanted: make(map[fastpay.ID]bool), refused: make(map[fastpay.ID]vault.Result)}
	for _, qc := range wanted {
		run.wanted[qc.Tx().ID()] = true
	}
	if s.cmd.IsSet("out") && len(order) > 0 {
		return run.write(order, asJSON)
	}
	stopped := run.send(ctx, order)
	if stopped != nil && len(run.sent) == 0 {
		return stopped
	}
	return run.report(ctx, slices.Concat(order, wanted), stopped, asJSON)
}

// write leaves the payments to a sponsor.
func (s *settling) write(order []*fastpay.QC, asJSON bool) error {
	var file sponsorFile
	expiry := order[0].Tx().Envelope().ValidBefore
	for _, qc := range order {
		expiry = min(expiry, qc.Tx().Envelope().ValidBefore)
		if s.wanted[qc.Tx().ID()] {
			file.Payments = append(file.Payments, qc.Encode())
		} else {
			file.ReliedOn = append(file.ReliedOn, qc.Encode())
		}
	}
	return s.writeForSponsor(file, s.document(s.owner, common.Hash{}), "the settlement of "+plural(len(order), "payment"), "", expiry, asJSON)
}

// send hands payments to the vault in their order, one list after the other, so that none overtakes what it relies on.
func (s *settling) send(ctx context.Context, order []*fastpay.QC) error {
	for len(order) > 0 {
		list, err := s.firstList(ctx, order)
		if err != nil {
			return err
		}
		n := len(list.Payments)
		good, err := s.simulate(ctx, list, order[:n])
		if err != nil {
			return err
		}
		if len(good) < n {
			order = append(good, order[n:]...)
			continue
		}
		hash, err := s.transact(ctx, list.Gas(), tx76.Call{To: &s.address, Input: list.Input()})
		switch {
		case err == nil:
			s.sent, order = append(s.sent, hash), order[n:]
		case (errors.Is(err, tempo.ErrNotIncluded) || errors.Is(err, tempo.ErrOutbid)) && s.payer.Raised < tempo.MaxRaise:
			s.payer.Raised += settleRaise
			say(s.cmd.Root().ErrWriter, "allegro: no block took transaction %s: the next one offers up to %d times the usual tip\n", hash, 1<<s.payer.Raised)
		default:
			return err
		}
	}
	return nil
}

// firstList makes a list of as many of the first payments as it takes.
func (s *settling) firstList(ctx context.Context, order []*fastpay.QC) (*vaultlist.List, error) {
	list := new(vaultlist.List)
	for _, qc := range order {
		payee, err := s.account(ctx, qc.Tx().Lane().Asset, qc.Tx().Recipient())
		if err != nil {
			return nil, err
		}
		if !list.Add(qc, payee.Balance.Sign() == 0 && payee.Next == 0) {
			break
		}
	}
	return list, nil
}

// simulate returns the payments of a list that the vault would execute now, and notes why it would not the others. A
// transaction would skip those without a word, and pay for them.
func (s *settling) simulate(ctx context.Context, list *vaultlist.List, qcs []*fastpay.QC) (good []*fastpay.QC, err error) {
	answer, err := s.chain.View(ctx, s.address, list.Input())
	if err != nil {
		return nil, fmt.Errorf("asking the vault about payments of committee %s: %w", qcs[0].Committee().ID(), err)
	}
	results, err := vault.DecodeSettle(answer)
	if err != nil {
		return nil, err
	}
	if len(results) != len(qcs) {
		return nil, fmt.Errorf("the vault tells of %d payments in a list of %d: %w", len(results), len(qcs), tempo.ErrBadAnswer)
	}
	for i, r := range results {
		if r == vault.Settled {
			good = append(good, qcs[i])
		} else {
			s.refused[qcs[i].Tx().ID()] = r
		}
	}
	return good, nil
}

// report tells what the chain has made of the payments. stopped is why not all of them were sent.
func (s *settling) report(ctx context.Context, qcs []*fastpay.QC, stopped error, asJSON bool) error {
	var last common.Hash
	if len(s.sent) > 0 {
		last = s.sent[len(s.sent)-1]
	}
	payments, err := s.results(ctx, qcs)
	if err != nil && len(s.sent) > 0 {
		return unreadEffect(last, err)
	} else if err != nil {
		return err
	}
	var lines []string
	for _, p := range payments {
		lines = append(lines, p.String())
		if stopped == nil && p.Result == notSettled && s.wanted[fastpay.ID(common.HexToHash(p.TxID))] {
			stopped = fail(exitRejected, "%s", p)
		}
	}
	doc := s.document(s.owner, last)
	doc.Payments = payments
	if err := s.tell(asJSON, doc, "%s", strings.Join(lines, "\n")); err != nil {
		return err
	}
	return stopped
}

// results reads from the vault's logs what has used the slot of each payment: a transaction that succeeds may have skipped any.
func (s *settling) results(ctx context.Context, qcs []*fastpay.QC) ([]settledPayment, error) {
	head, err := s.chain.Header(ctx, tempo.Latest)
	if err != nil {
		return nil, err
	}
	var txs []*fastpay.Tx
	var lanes []tx76.Lane
	seen := make(map[fastpay.ID]bool)
	for _, qc := range qcs {
		if tx := qc.Tx(); !seen[tx.ID()] {
			seen[tx.ID()] = true
			txs, lanes = append(txs, tx), append(lanes, tx76.Lane{Owner: tx.Lane().Sender, NonceKey: tempo.VaultKey(tx.Lane().Asset)})
		}
	}
	next, err := s.chain.NoncesAt(ctx, head.Number, head.Hash, lanes)
	if err != nil {
		return nil, err
	}
	var used []tx76.Slot
	for i, tx := range txs {
		if tx.Seq() < next[i] {
			used = append(used, tx76.Slot{Lane: lanes[i], Nonce: tx.Seq()})
		}
	}
	outcomes, errs := s.chain.OutcomesAt(ctx, head.Number, head.Hash, used)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	payments := make([]settledPayment, len(txs))
	for i, tx := range txs {
		var o *tx76.Outcome
		if tx.Seq() < next[i] {
			o, outcomes = outcomes[0], outcomes[1:]
		}
		payments[i] = s.result(tx, o)
	}
	return payments, nil
}

// result describes a payment by what has used its slot, nil if nothing has.
func (s *settling) result(tx *fastpay.Tx, o *tx76.Outcome) settledPayment {
	p := settledPayment{TxID: tx.ID().String(), Result: notSettled}
	refusal, refused := s.refused[tx.ID()]
	switch {
	case o == nil && refused:
		p.Reason = refusedByVault(refusal)
	case o == nil:
		p.Reason = "no block has executed it: run this again"
	case len(o.Transfers) != 1 || o.Transfers[0].Memo != common.Hash(tx.ID()):
		p.Reason = "another payment of the payer has taken its slot"
	case slices.Contains(s.sent, o.TxHash):
		p.Result, p.TxHash = settledNow, hashText(o.TxHash)
	default:
		p.Result, p.TxHash = settledAlready, hashText(o.TxHash)
	}
	return p
}

// refusedByVault says for people why the vault skips a payment.
func refusedByVault(r vault.Result) string {
	switch r {
	case vault.Turn:
		return "a payment of the same payer has to come before: run this in the payee's home, or add the QC file of that"
	case vault.Funds:
		return "the payer's money comes from a payment that is not on the chain yet: run this in the payee's home, or add the QC file of that"
	case vault.Expired:
		return "its valid_before has passed"
	case vault.Frozen:
		return "the token's issuer does not let the payer pay"
	}
	return r.String()
}
