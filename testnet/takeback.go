package testnet

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Attempt is one way in which the first payer of a scene tries to take back a certified payment.
type Attempt struct {
	How    string // description for display
	Became string // description of the outcome
	Ahead  bool   // the chain executed it before the scene's first payment

	ChainTx  common.Hash
	Included uint64 // the height that executed it; 0 if none has
}

// takeBackTip orders the payer's transactions before the validators' batches, which offer a tenth of it.
const takeBackTip = 10_000_000_000

// attempt is an Attempt with its transaction.
type attempt struct {
	Attempt
	signed       funding
	expected     bool          // whether the transaction should succeed
	submitsChild bool          // it submits the scene's last payment to the vault
	outcome      *tx76.Outcome // nil until a block includes it
}

// TakeBack makes the first payer of a scene try everything that a payer can do between the QCs and the block. The
// development account pays for the gas, because the payer has no money outside the vault. Call Try, wait until the
// payments are in blocks, and call End.
type TakeBack struct {
	File *netfile.File
	Key  *ecdsa.PrivateKey // of the payer
	Node *p2p.Node         // connected to all validators
	Dial func(context.Context, tempo.Options) (*tempo.Chain, error)
	// Signed, if it is not nil, receives the id of the payer's conflicting payment before any peer does.
	Signed func(fastpay.ID)

	committee    *fastpay.Committee
	first, child *fastpay.Tx // the scene's first and last payment
	sent         []attempt
	exiting      bool // the exit may have reached the chain, even after an error
}

// Try sends the attempts to the chain. qcs holds the QC of each hop, and there must be at least one.
func (t *TakeBack) Try(ctx context.Context, hops []*Hop, qcs []*fastpay.QC) error {
	rules, err := t.File.Rules()
	if err != nil {
		return err
	}
	lastHop, child := hops[len(hops)-1], qcs[len(qcs)-1]
	t.first, t.child = qcs[0].Tx(), child.Tx()
	var known bool
	if t.committee, known = rules.Committee(t.first.CommitteeID()); !known {
		return fmt.Errorf("the committee of %s is not in the network file", hops[0].Name)
	}
	key, friend, asset, contract := t.Key, addressOf(new(Config).accountKey("account", "mallory")), Asset, t.committee.Vault()
	env := t.first.Envelope()
	env.Recipient = friend
	second, err := rules.SignTx(env, key)
	if err != nil {
		return err
	}
	if t.Signed != nil {
		t.Signed(second.ID())
	}
	refused, err := t.askAll(ctx, second)
	if err != nil {
		return err
	}
	version := vaultlist.VersionOf(t.committee)
	var alone vaultlist.List
	alone.Add(child, false)
	tries := []struct {
		attempt
		gas  uint64
		call tx76.Call
	}{
		{attempt{Attempt: Attempt{How: "an ordinary transfer", Became: "it reverted: the money is not in that account"}}, fundGas,
			tx76.Call{To: &asset, Input: tempo.EncodeTransfer(friend, uint256.NewInt(HopAmount))}},
		{attempt{Attempt: Attempt{How: "an exit", Became: "it pays out the remaining balance in " + formatSeconds(rules.MaxLife()) + ", long after the payment"}, expected: true}, fundGas,
			tx76.Call{To: &contract, Input: version.EncodeRequestExit(asset, addressOf(key))}},
		{attempt{Attempt: Attempt{How: lastHop.Name + " without its parent"}, expected: true, submitsChild: true}, alone.Gas() + fundGas,
			tx76.Call{To: &contract, Input: alone.Input()}},
		{attempt{Attempt: Attempt{How: "a second payment for the same slot", Became: refused + ", and the vault requires their votes"}, expected: true}, depositGas,
			tx76.Call{To: &contract, Input: version.EncodeSettle(vaultlist.CommitteeOf(t.committee), []vault.Payment{vaultlist.PaymentOf(second)}, nil, nil)}},
	}
	chain, err := t.Dial(ctx, tempo.Options{})
	if err != nil {
		return err
	}
	defer chain.Close()
	t.exiting = true
	for _, try := range tries {
		if try.signed, err = sponsoredByFaucet(t.File, key, takeBackTip, try.gas, try.call); err != nil {
			return err
		}
		if try.ChainTx, err = chain.Send(ctx, try.signed.raw); err != nil {
			return fmt.Errorf("%s: %w", try.How, err)
		}
		t.sent = append(t.sent, try.attempt)
	}
	return nil
}

// formatSeconds formats several whole hours as "N hours", and any other time as a [time.Duration].
func formatSeconds(seconds uint64) string {
	d := time.Duration(seconds) * time.Second
	if d > time.Hour && d%time.Hour == 0 {
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return d.String()
}

// askAll submits a payment to every validator, and describes their refusal. It fails if one of them votes.
func (t *TakeBack) askAll(ctx context.Context, tx *fastpay.Tx) (string, error) {
	code := fastpay.Code("")
	for _, m := range t.Node.Members(t.committee.ID()) {
		results, err := t.Node.Submit(ctx, m.Peer, []fastpay.Payment{{Tx: tx}})
		if err != nil {
			return "", fmt.Errorf("asking %s to vote for a second payment: %w", m.Name, err)
		}
		if results[0].Reject == nil {
			return "", fmt.Errorf("%s voted for a second payment in one slot", m.Name)
		}
		code = results[0].Reject.Code
	}
	return fmt.Sprintf("all validators refused it (%s)", code), nil
}

// await waits until blocks include the attempts, and records their outcomes.
func (t *TakeBack) await(ctx context.Context) (failed error) {
	chain, err := t.Dial(ctx, tempo.Options{})
	if err != nil {
		return err
	}
	defer chain.Close()
	ctx, cancel := context.WithTimeout(ctx, InclusionLimit(len(t.sent), time.Duration(t.File.Chain.BlockTimeSeconds)*time.Second))
	defer cancel()
	for i, a := range t.sent {
		if t.sent[i].outcome, err = awaitOutcome(ctx, chain, a.signed.Lane, 0); err != nil {
			failed = errors.Join(failed, fmt.Errorf("waiting for %s, transaction %s: %w", a.How, a.ChainTx, err))
		}
	}
	return failed
}

// End adds the outcomes of the attempts to a result. The scene's payments must be in blocks.
func (t *TakeBack) End(ctx context.Context, res *Result) error {
	failed := t.await(ctx)
	first, err := t.settled(ctx, t.first)
	if err != nil {
		return errors.Join(failed, err)
	}
	child, err := t.settled(ctx, t.child)
	if err != nil {
		return errors.Join(failed, err)
	}
	for _, a := range t.sent {
		switch {
		case a.outcome == nil:
			a.Became = "it was not seen in any block"
		case a.outcome.Success != a.expected:
			a.Became = "its outcome was unexpected"
			failed = errors.Join(failed, fmt.Errorf("%s, transaction %s, had an unexpected outcome", a.How, a.ChainTx))
		case !a.submitsChild: // the prepared description applies
		case child.TxHash == a.outcome.TxHash:
			a.Became = "the vault settled it as certified: its payer had the money"
		case isAhead(a.outcome, child):
			a.Became = "the vault skipped it, and settled it after its parent"
		default:
			a.Became = "the vault skipped it: it was already settled"
		}
		if a.outcome != nil {
			a.Included, a.Ahead = a.outcome.BlockNumber, isAhead(a.outcome, first)
		}
		res.Attempts = append(res.Attempts, a.Attempt)
	}
	return failed
}

// settled returns the outcome of the transaction that settled a payment in the vault.
func (t *TakeBack) settled(ctx context.Context, tx *fastpay.Tx) (*tx76.Outcome, error) {
	chain, err := t.Dial(ctx, tempo.Options{Vault: t.committee.Vault()})
	if err != nil {
		return nil, err
	}
	defer chain.Close()
	ctx, cancel := context.WithTimeout(ctx, inclusionGrace)
	defer cancel()
	// The payer's node may report the block later than the payee's.
	outcome, err := awaitOutcome(ctx, chain, tx76.Lane{Owner: tx.Sender(), NonceKey: tx.Lane().NonceKey(t.committee)}, tx.Seq())
	if err != nil {
		return nil, fmt.Errorf("reading where payment %s was settled: %w", tx.ID(), err)
	}
	return outcome, nil
}

// isAhead reports whether the chain executed a transaction before another one.
func isAhead(tx, of *tx76.Outcome) bool {
	return tx.BlockNumber < of.BlockNumber || tx.BlockNumber == of.BlockNumber && tx.TxIndex < of.TxIndex
}

// awaitOutcome waits until a block has used a lane's nonce.
func awaitOutcome(ctx context.Context, chain *tempo.Chain, lane tx76.Lane, nonce uint64) (*tx76.Outcome, error) {
	for {
		head, err := chain.Header(ctx, tempo.Latest)
		if err != nil {
			return nil, err
		}
		next, err := chain.NonceAt(ctx, head.Number, head.Hash, lane.Owner, lane.NonceKey)
		if err != nil {
			return nil, err
		}
		if next > nonce {
			return chain.OutcomeAt(ctx, head.Number, head.Hash, lane.Owner, lane.NonceKey, nonce)
		}
		if err := wake.Sleep(ctx, fundPoll); err != nil {
			return nil, err
		}
	}
}
