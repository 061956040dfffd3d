package validator

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// Approve records the operator's approval of a proposed committee on the chain: the sponsor's account sends one unit of
// the fee token with the proposal's hash as its memo. Only an operator's latest approval counts. Approve returns the
// transaction's hash once the node has accepted it, and validators count it once it is final.
func (v *Validator) Approve(ctx context.Context, hash common.Hash) (common.Hash, error) {
	sponsor := crypto.PubkeyToAddress(v.cfg.Settlement.Sponsor.PublicKey)
	tx, err := v.prepareApproval(hash, sponsor)
	if err != nil {
		return common.Hash{}, err
	}
	at := v.latest()
	if tx.Nonce, err = v.cfg.Chain.NonceAt(ctx, at.Number, at.Hash, sponsor, tx.NonceKey); err != nil {
		return common.Hash{}, err
	}
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), v.cfg.Settlement.Sponsor); err != nil {
		return common.Hash{}, err
	}
	return v.cfg.Chain.Send(ctx, tx.Encode())
}

// SignApproval returns the transaction with which an approver approves a proposal, for [Validator.SubmitApproval]. It uses
// no network. The transaction expires when the proposal can no longer be chosen, and its account pays the gas.
func SignApproval(network *netfile.File, p *fastpay.Proposal, key *ecdsa.PrivateKey) ([]byte, error) {
	rules, err := network.Now().Rules()
	if err != nil {
		return nil, err
	}
	tx, err := newApproval(network, rules, p, crypto.PubkeyToAddress(key.PublicKey))
	if err != nil {
		return nil, err
	}
	var lane [16]byte
	rand.Read(lane[:])            // never fails
	tx.NonceKey.SetBytes(lane[:]) // the nonce of an unused lane is 0
	tx.ValidBefore = p.Committee().Start() - rules.MaxLife() + 1
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), key); err != nil {
		return nil, err
	}
	return tx.Encode(), nil
}

// SubmitApproval is like [Validator.Approve] for the result of [SignApproval].
func (v *Validator) SubmitApproval(ctx context.Context, hash common.Hash, signed []byte) (common.Hash, error) {
	tx, err := tx76.Decode(signed)
	if err != nil {
		return common.Hash{}, fmt.Errorf("the approval is not a transaction: %w", err)
	}
	account, _, err := tx.Sender()
	if err != nil {
		return common.Hash{}, fmt.Errorf("the approval's signature: %w", err)
	}
	expected, err := v.prepareApproval(hash, account)
	if err != nil {
		return common.Hash{}, err
	}
	if !reflect.DeepEqual(tx.Calls, expected.Calls) {
		return common.Hash{}, errors.New("the transaction does not approve this proposal")
	}
	sent, err := v.cfg.Chain.Send(ctx, signed)
	if err != nil {
		return sent, fmt.Errorf("sending the approval, whose gas account %s pays: %w", account, err)
	}
	return sent, nil
}

// prepareApproval stores a proposal, because validators must hold one that a quorum approves, and returns an account's
// unsigned approval.
func (v *Validator) prepareApproval(hash common.Hash, account common.Address) (*tx76.Transaction, error) {
	book := v.cfg.Successions
	if book == nil {
		return nil, errNoSuccessions
	}
	p := book.Proposal(hash)
	if p == nil {
		return nil, fmt.Errorf("this validator has not received proposal %s", hash)
	}
	now := v.latest().Time // the approval counts in a later block
	if p.Committee().Start() <= now+v.cfg.Rules.MaxLife() {
		return nil, fmt.Errorf("the proposed epoch starts at chain time %d, but must start more than the network's max_life of %d s from now: propose it again with a later start", p.Committee().Start(), v.cfg.Rules.MaxLife())
	}
	tx, err := newApproval(book.Network(), v.cfg.Rules, p, account)
	if err != nil {
		return nil, err
	}
	if err := v.journal.keepProposal(p); err != nil {
		return nil, err
	}
	return tx, book.Keep(p.Encode())
}

// newApproval returns an approval without its nonce and signature, or an error if the account's approval would not count.
func newApproval(network *netfile.File, rules *fastpay.Rules, p *fastpay.Proposal, account common.Address) (*tx76.Transaction, error) {
	current, known := rules.Committee(p.Predecessor())
	if !known {
		return nil, fmt.Errorf("the proposal follows committee %s, which is not in the network file", p.Predecessor())
	}
	if !slices.Contains(network.Approvers(current.ID()), account) &&
		!slices.ContainsFunc(p.Seats(), func(s fastpay.Seat) bool { return s.ApprovalAccount() == account }) {
		return nil, fmt.Errorf("account %s approves neither for the current committee nor for the proposed one; a validator with an approver uses allegro committee sign", account)
	}
	token, to, gas := common.Address(network.Fees.FeeToken), fastpay.ApprovalAddress(current.ID()), current.Gas()
	tx := &tx76.Transaction{
		ChainID: rules.ChainID(), MaxPriorityFeePerGas: gas.Tip, MaxFeePerGas: rules.MaxFee(), Gas: gas.Limit, FeeToken: &token,
		Calls: []tx76.Call{{To: &token, Input: tempo.EncodeTransferWithMemo(to, uint256.NewInt(1), p.Hash())}},
	}
	tx.NonceKey.SetBytes(to[1:]) // the approvals of each committee use their own lane
	return tx, nil
}

// latest returns the newest block that the node has reported.
func (v *Validator) latest() (at fastpay.Block) {
	v.replica.Read(func(b *fastpay.Board) { at = b.Latest() })
	return at
}
