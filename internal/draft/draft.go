// Package draft prepares a network's next committee. A draft starts as a copy of the newest committee and is edited. It is
// then either appended to the network file, which every peer must reload, or proposed to the running validators.
package draft

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// approvalTime is the default time that operators have to approve a proposal.
const approvalTime = time.Hour

// Draft is a committee that is being edited.
type Draft struct {
	netfile.Committee
	Network *netfile.File

	proofs map[netfile.Key]string // by vote key: each new validator's signature over its seat, in hex
}

// ForFile starts a draft for [Draft.Append]. The other arguments are those of [netfile.File.NextCommittee].
func ForFile(network *netfile.File, start time.Time, length time.Duration, now time.Time) (*Draft, error) {
	next, err := network.NextCommittee(start, length, now)
	if err != nil {
		return nil, err
	}
	return &Draft{next, network, map[netfile.Key]string{}}, nil
}

// Append adds the committee to the network file, validates the file and returns its encoding.
func (d *Draft) Append() ([]byte, error) {
	f := d.Network
	f.Committees = append(f.Committees, d.Committee)
	if f.Chain.Lane == netfile.VaultLane && d.Epoch == 1 {
		// The vault's address is derived from the first committee. The placeholder does not affect the result.
		f.Chain.VaultVersion, f.Chain.Vault = 2, netfile.Address{1}
		rules, err := f.Rules()
		if err != nil {
			return nil, err
		}
		f.Chain.Vault = netfile.Address(vaultlist.Address(rules.Committees()[0], rules.MaxLife()))
	}
	return f.Encode()
}

// ForProposal starts a draft for [Draft.Proposal] from the newest committee. If one of the current proposals has already
// been chosen, the draft starts from that one instead: a new proposal replaces it, and would otherwise undo its changes.
func ForProposal(network *netfile.File, current []api.Proposal) (*Draft, error) {
	d := &Draft{Newest(network), network, map[netfile.Key]string{}}
	i := slices.IndexFunc(current, func(p api.Proposal) bool { return p.Chosen })
	if i < 0 {
		return d, nil
	}
	chosen := &current[i]
	var err error
	if d.GasLimit, err = strconv.ParseUint(chosen.GasLimit, 10, 64); err == nil {
		err = d.TipPerGas.UnmarshalText([]byte(chosen.TipPerGas))
	}
	if err != nil {
		return nil, fmt.Errorf("the peer reports invalid gas terms for proposal %s: %w", chosen.Hash, err)
	}
	d.Fee, d.Surcharge, d.Members = chosen.Fee, chosen.Surcharge, nil
	for _, s := range chosen.Members {
		d.Members = append(d.Members, s.Member())
		if s.Proof != nil {
			d.proofs[s.Key] = *s.Proof
		}
	}
	return d, nil
}

// Proposal returns the request that proposes the committee for an epoch. A committee must be chosen at least the network's
// max_life before it starts, so a zero start means max_life plus one hour from now.
func (d *Draft) Proposal(start time.Time, length time.Duration, now time.Time) (*api.ProposeRequest, error) {
	life := time.Duration(d.Network.Limits.MaxLifeSeconds) * time.Second
	earliest := now.Add(life)
	if start.IsZero() {
		start = earliest.Add(approvalTime)
	}
	if start.Unix() <= earliest.Unix() {
		return nil, fmt.Errorf("start %s is too early: a committee must be chosen %s (the network's max_life) before it starts; "+
			"use the default start, or one far enough after %s for the operators to approve",
			start.UTC().Format(time.RFC3339), life, earliest.UTC().Format(time.RFC3339))
	}
	if length <= life || length > netfile.MaxEpoch {
		return nil, fmt.Errorf("length %s must be more than the network's max_life, %s, and at most %s", length, life, netfile.MaxEpoch)
	}
	req := &api.ProposeRequest{Start: uint64(start.Unix()), GasLimit: d.GasLimit, TipPerGas: d.TipPerGas, Fee: d.Fee, Surcharge: d.Surcharge}
	req.End = req.Start + uint64(length/time.Second)
	for _, m := range d.Members {
		seat := api.Seat{Name: m.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: m.Sponsor, Approver: m.Approver, Addresses: append([]string{}, m.Addresses...)}
		if proof, ok := d.proofs[m.Key]; ok {
			seat.Proof = &proof
		}
		req.Members = append(req.Members, seat)
	}
	return req, nil
}

// Newest returns a copy of the network's newest committee, including those that the validators have chosen.
func Newest(network *netfile.File) netfile.Committee {
	all := network.AllCommittees()
	newest := all[len(all)-1]
	newest.Members = slices.Clone(newest.Members)
	return newest
}

// Quorum returns the total of a committee's weights, the weight that a QC needs, and the number of validators that may be
// missing, even if they are the heaviest.
func Quorum(weights []uint64) (total, quorum uint64, mayMiss int) {
	for _, w := range weights {
		total += w
	}
	quorum = fastpay.QuorumOf(total)
	spare := total - quorum
	for _, w := range slices.Backward(slices.Sorted(slices.Values(weights))) {
		if w > spare {
			break
		}
		spare -= w
		mayMiss++
	}
	return total, quorum, mayMiss
}

// ErrWrongChain reports a chain that a network cannot run on.
var ErrWrongChain = errors.New("the chain does not match the network")

// CheckChain checks that node serves the network's chain, and that the chain has the network's assets and fee token. It
// returns [ErrWrongChain] or the error of a failed request.
func CheckChain(ctx context.Context, node *tempo.Chain, network *netfile.File) error {
	id, err := node.ChainID(ctx)
	if err != nil {
		return err
	}
	if id != network.Chain.ID {
		return fmt.Errorf("%w: the node is on chain %d, and the network on chain %d", ErrWrongChain, id, network.Chain.ID)
	}
	tokens := map[string]netfile.Address{"fee_token": network.Fees.FeeToken}
	for _, a := range network.Assets {
		tokens["asset "+a.Symbol] = a.Address
	}
	for _, name := range slices.Sorted(maps.Keys(tokens)) {
		exists, err := node.HasToken(ctx, common.Address(tokens[name]))
		if err != nil {
			return err
		}
		if !exists {
			return fmt.Errorf("%w: chain %d has no token %s (%s); every Tempo chain has pathUSD, %s", ErrWrongChain, id, tokens[name], name, tempo.PathUSD)
		}
	}
	return nil
}
