package testnet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// unwatchedLimit bounds a scene that a page has started, because its visitor cannot cancel it.
const unwatchedLimit = 10 * time.Minute

// demo lets a page replay the scene with the network's own clients.
type demo struct {
	network *Network
	serving context.Context // ends when the pages are stopped
}

var _ httpapi.VaultDemo = (*demo)(nil)

// Accounts returns the clients' accounts, unless their keys are salted and therefore private.
func (d *demo) Accounts() []httpapi.DemoAccount {
	cfg := &d.network.cfg
	if cfg.Salt != "" {
		return nil
	}
	var out []httpapi.DemoAccount
	for _, a := range cfg.Clients {
		key := d.network.sceneKey(a.Name)
		out = append(out, httpapi.DemoAccount{
			Name: a.Name, Address: addressOf(key).Hex(), PrivateKey: fmt.Sprintf("0x%x", crypto.FromECDSA(key)),
		})
	}
	return out
}

// Play replays the scene, reports its steps to the page, and then returns the money to the first payer. The page's API
// names only the steps of the first two payments.
func (d *demo) Play(_ context.Context, report func(httpapi.DemoEvent)) error {
	select {
	case <-d.network.played:
	default:
		return ErrPlaying // the first scene has not ended, and it requires the initial balances
	}
	// The scene must finish even if the visitor leaves, or the first payer would lack money or an account.
	ctx, cancel := context.WithTimeout(d.serving, unwatchedLimit)
	defer cancel()
	var start time.Time
	result, err := d.network.Replay(ctx, func(e Event) {
		switch e.Kind {
		case EventEdge:
			start = e.At
			d.reportHead(e.Height, report)
		case EventBlock:
			d.reportHead(e.Height, report)
		case EventSubmitted, EventCertified:
			for _, step := range stepsOf(e) {
				step.TimestampMS = e.At.Sub(start).Milliseconds()
				report(httpapi.DemoEvent{Step: &step})
			}
		}
	})
	if err != nil {
		return err
	}
	took := d.network.cfg.Now().Sub(start)
	// Visitors may have spent the money. That does not fail this scene, and the next one reports it.
	if err := d.network.Rewind(ctx); err != nil && !errors.Is(err, ErrMoneyShort) {
		return err
	}
	if result.Verdict == Failed {
		return fmt.Errorf("the scene failed: %s", result.Reason)
	}
	done := &httpapi.DemoDone{
		Success: true, TotalMS: took.Milliseconds(), StartBlockHeight: result.Edge,
		Verdict: httpapi.DemoVerdict{HeightAtQC: result.Hops[len(result.Hops)-1].HeightAtQC, Proved: result.Verdict == Pass},
	}
	for i, margin := range []**int64{&done.Verdict.QC1MarginMS, &done.Verdict.QC2MarginMS} {
		if i < len(result.Hops) {
			if lead, known := result.Hops[i].Lead(); known {
				*margin = new(lead.Milliseconds())
			}
		}
	}
	report(httpapi.DemoEvent{Done: done})
	return nil
}

// TakeBack returns the first payer's attempts in the latest scene.
func (d *demo) TakeBack() (doc httpapi.DemoTakeBack) {
	state := d.network.takeBacks.read()
	if len(state.attempts) > 0 {
		doc.TxID = new(state.payment.Hex())
	}
	for _, a := range state.attempts {
		attempt := httpapi.DemoAttempt{How: a.How, TempoTxHash: a.ChainTx.Hex(), Became: document.OrNull(a.Became), Ahead: a.Ahead}
		if a.Included > 0 {
			attempt.Included = new(fmt.Sprint(a.Included))
		}
		doc.Attempts = append(doc.Attempts, attempt)
	}
	if state.remainder != nil {
		doc.NewAccount = &httpapi.DemoNewAccount{Address: addressOf(state.key).Hex(), Amount: fmt.Sprint(*state.remainder), Ready: state.exiting == common.Address{}}
	}
	for _, account := range state.former {
		doc.FormerAccounts = append(doc.FormerAccounts, account.Hex())
	}
	return doc
}

// stepsOf converts an event of the scene to steps of the page.
func stepsOf(e Event) []httpapi.DemoStep {
	hop := e.Hop
	id := new(hop.ID.Hex())
	submitted := httpapi.DemoStep{Label: "Submitted", Description: fmt.Sprintf("%s pays %s", hop.From, hop.To), TxHash: id}
	certified := httpapi.DemoStep{
		Label: "QC formed", Description: fmt.Sprintf("%s holds the QC of the payment", hop.To), TxHash: id, QCHash: id, CertCount: new(len(hop.Signers)),
	}
	if len(hop.Parents) > 0 {
		submitted.ParentQCHash = new(hop.Parents[0].Hex())
		submitted.Description += ", citing the QC of the previous payment"
	}
	switch {
	case hop.Name == "T1" && e.Kind == EventSubmitted:
		submitted.Step = httpapi.StepAliceSubmit
		return []httpapi.DemoStep{submitted}
	case hop.Name == "T1":
		certified.Step = httpapi.StepAliceQC
		imported := httpapi.DemoStep{
			Step: httpapi.StepBobImport, Label: "QC checked", Description: fmt.Sprintf("%s has verified the QC", hop.To), QCHash: id,
		}
		return []httpapi.DemoStep{certified, imported}
	case hop.Name == "T2" && e.Kind == EventSubmitted:
		submitted.Step = httpapi.StepBobSubmit
		return []httpapi.DemoStep{submitted}
	case hop.Name == "T2":
		certified.Step = httpapi.StepBobQC
		return []httpapi.DemoStep{certified}
	}
	return nil // later payments have no named steps
}

// reportHead reports a block as the last client saw it.
func (d *demo) reportHead(height uint64, report func(httpapi.DemoEvent)) {
	clients := d.network.Clients()
	last := clients[len(clients)-1]
	blocks := last.Replica.BlocksSeen()
	at := slices.IndexFunc(blocks, func(b replica.BlockSeen) bool { return b.Block.Number == height })
	if at < 0 {
		return // its node advanced by several blocks at once
	}
	b := blocks[at]
	report(httpapi.DemoEvent{Head: &httpapi.ChainHead{
		BlockHeight: height, BlockHash: b.Block.Hash.Hex(), UnixMillis: b.Block.Time * 1000,
		ObservedMicros: new(document.Micros(b.Seen)), Source: last.Name,
	}})
}
