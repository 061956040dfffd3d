package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/urfave/cli/v3"
)

// vaultMove is a deposit or a call of an exit: one account signs it, and another one may pay its fee.
type vaultMove interface {
	fmt.Stringer
	calls(contract common.Address) []tx76.Call
	// check returns the gas that the calls need now, or why they would fail.
	check(ctx context.Context, s *safe) (gas uint64, err error)
	// report tells what the transaction with the calls has done.
	report(ctx context.Context, s *safe, hash common.Hash, asJSON bool) error
}

// carryOut makes a move in the name of the home's account, or with --out signs it for a sponsor.
func (s *safe) carryOut(ctx context.Context, m vaultMove, asJSON bool) error {
	gas, err := m.check(ctx, s)
	if err != nil {
		return err
	}
	if !s.cmd.IsSet("out") {
		hash, err := s.transact(ctx, gas, m.calls(s.address)...)
		if err != nil {
			return err
		}
		return m.report(ctx, s, hash, asJSON)
	}
	if err := s.unlock(ctx); err != nil {
		return err
	}
	tx, err := s.chain.SignForSponsor(ctx, s.payer, gas, m.calls(s.address)...)
	if err != nil {
		return err
	}
	doc, advice := s.document(s.owner, common.Hash{}), ""
	if d, ok := m.(deposit); ok {
		advice = d.advise(&doc)
	}
	return s.writeForSponsor(sponsorFile{Transaction: tx.Encode()}, doc, m.String(), advice, tx.ValidBefore, asJSON)
}

func sponsorVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	path, err := takesOne(cmd, "FILE")
	if err != nil {
		return err
	}
	budget, err := netfile.ParseAmount(cmd.String("at-most"), tempo.Decimals)
	if err != nil {
		return fail(exitUsage, "--at-most: %w", err)
	}
	file, err := readSponsorFile(cmd, path)
	if err != nil {
		return err
	}
	return inVault(ctx, cmd, func(s *safe) error {
		s.budget = &budget
		if len(file.Transaction) > 0 {
			return s.sponsor(ctx, file.Transaction, asJSON)
		}
		var qcs []*fastpay.QC
		for i, raw := range slices.Concat(file.Payments, file.ReliedOn) {
			qc, err := s.rules.ParseQC(raw)
			if err != nil {
				return withHint(fail(exitVerify, "QC %d of the file does not verify: %w", i+1, err), hintOfInvalid(err))
			}
			qcs = append(qcs, qc)
		}
		return s.settle(ctx, qcs[:len(file.Payments)], qcs[len(file.Payments):], asJSON)
	})
}

// sponsorPatience is how long a sponsor waits for a block: the transaction lives much longer.
const sponsorPatience = 2 * time.Minute

// sponsor pays for the transaction of somebody else, if it is a move that can succeed.
func (s *safe) sponsor(ctx context.Context, raw []byte, asJSON bool) error {
	tx, err := tempo.ParseUnpaid(raw, s.rules.ChainID())
	if err != nil {
		return fail(exitVerify, "the file's transaction does not verify: %w", err)
	}
	m, ok := moveOf(s.file, tx.Sender, tx.Calls)
	if !ok {
		return fail(exitVerify, "the file's transaction is something else than a deposit or an exit in the vault of network %s", s.file.Name)
	}
	if tx.Sender == s.owner {
		return fail(exitUsage, "the chain lets no account sponsor itself: give the file to somebody else, or leave out --out to pay the fee yourself")
	}
	const anew = "its owner can write a new one"
	switch err := s.chain.CheckUnpaid(ctx, tx); {
	case errors.Is(err, tempo.ErrCheckNonce):
		return withHint(fail(exitRejected, "this file, or another one that %s wrote before it was sent, has been used", tx.Sender), anew)
	case errors.Is(err, tempo.ErrNotIncluded):
		return withHint(fail(exitDeadline, "the file has expired at %s", timeText(tx.ValidBefore)), anew)
	case err != nil:
		return err
	}
	gas, err := m.check(ctx, s)
	if err != nil {
		return err
	}
	if !tx.Covers(gas) {
		return withHint(fail(exitRejected, "%s would fail: the file allows too little gas", m), anew)
	}
	if err := s.afford(ctx, tx.Fee()); err != nil {
		return err
	}
	say(s.cmd.Root().ErrWriter, "paying at most %s for %s\n", s.text(tx.Fee()), m)
	waiting, cancel := context.WithTimeout(ctx, sponsorPatience)
	defer cancel()
	hash, err := s.chain.Sponsor(waiting, s.payer, tx)
	if err != nil {
		return err
	}
	return m.report(ctx, s, hash, asJSON)
}

// moveOf finds the move in a network's vault whose calls are these, byte for byte.
func moveOf(network *netfile.File, sender common.Address, calls []tx76.Call) (vaultMove, bool) {
	if len(calls) == 0 {
		return nil, false
	}
	// The last argument is the amount of a deposit, or the owner of an exit.
	last := common.BytesToHash(calls[len(calls)-1].Input)
	amount := new(uint256.Int).SetBytes(last[16:])
	same := func(a, b tx76.Call) bool {
		return a.To != nil && *a.To == *b.To && a.Value.IsZero() && bytes.Equal(a.Input, b.Input)
	}
	for _, asset := range network.Assets {
		moves := []vaultMove{vaultExit{caller: sender, owner: common.Address(last[12:]), asset: asset}}
		if !amount.IsZero() {
			moves = append(moves, deposit{owner: sender, asset: asset, amount: *amount})
		}
		for _, m := range moves {
			if slices.EqualFunc(calls, m.calls(common.Address(network.Chain.Vault)), same) {
				return m, true
			}
		}
	}
	return nil, false
}
