package testnet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/holiman/uint256"
)

// Play runs the [Scene] with the network's clients, and calls report for each event. An error means that the scene
// could not be run. A failed payment is reported in the Result. Call Play only once; see [Network.Replay].
func (n *Network) Play(ctx context.Context, report func(Event)) (*Result, error) {
	n.playing <- struct{}{} // no other scene can be running yet
	defer func() {
		<-n.playing
		close(n.played)
	}()
	return n.play(ctx, n.cfg.Clients, report)
}

// play runs the scene with this network's clients.
func (n *Network) play(ctx context.Context, accounts []Account, report func(Event)) (*Result, error) {
	s := &Scene{
		Driver: networkDriver{n}, Accounts: accounts, BlockTime: n.cfg.BlockTime, Now: n.cfg.Now, Report: report,
		gate: &n.gate, takeBacks: &n.takeBacks,
	}
	clients := n.Clients()
	for _, p := range clients {
		s.Clients = append(s.Clients, p.Name)
	}
	if n.cfg.TakeBack && len(clients) > 0 {
		payer := clients[0]
		s.TakeBack = &TakeBack{
			File: n.file, Key: n.sceneKey(payer.Name), Node: payer.Node, Signed: payer.Client.Acknowledge,
			Dial: func(ctx context.Context, options tempo.Options) (*tempo.Chain, error) {
				options.Now = n.cfg.Now
				return n.dialChain(ctx, payer.Name, options)
			},
		}
	}
	return s.Play(ctx)
}

// networkDriver is the [SceneDriver] for clients in this process.
type networkDriver struct{ *Network }

func (d networkDriver) AwaitEdge(ctx context.Context, name string) (uint64, error) {
	r, start := d.Peer(name).Replica, d.cfg.Now()
	for {
		changed := r.Changed()
		if blocks := r.BlocksSeen(); len(blocks) > 1 && blocks[len(blocks)-1].Seen.After(start) {
			err := AwaitBurst(ctx, d.cfg.BlockTime)
			return d.Height(name), err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, fmt.Errorf("waiting for a block: %w", ctx.Err())
		}
	}
}

func (d networkDriver) Height(name string) (height uint64) {
	d.Peer(name).Replica.Read(func(b *fastpay.Board) { height = b.Latest().Number })
	return height
}

func (d networkDriver) Pay(ctx context.Context, hop *Hop) (err error) {
	payer := d.Peer(hop.From)
	hop.Submitted = d.cfg.Now()
	hop.ID, err = payer.Client.Pay(ctx, client.Order{
		From: d.sceneAccount(payer), To: d.Peer(hop.To).Client.Address(), Asset: Asset, Amount: hop.Amount,
		Parents: client.Parents{Auto: true}, Note: hop.Name, HashOnly: true,
	})
	if err != nil {
		return err
	}
	payer.Replica.Read(func(b *fastpay.Board) {
		if tx, ok := b.Tx(hop.ID); ok {
			hop.Parents, hop.Fee = slices.Clone(tx.Envelope().Parents), tx.Fee()
		}
	})
	return nil
}

func (d networkDriver) Await(ctx context.Context, name string, hop *Hop, want fastpay.Stage, timeout time.Duration) error {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	stage, err := d.Peer(name).Client.Wait(ctx, hop.ID, want)
	hop.Stage = stage
	d.updateHop(hop, d.Peer(hop.To))
	if err == nil && stage.Rank() < want.Rank() {
		return fmt.Errorf("it ended as %s: %s", stage, d.refusals(d.Peer(hop.From), hop.ID))
	}
	return err
}

func (d networkDriver) VerifyQC(_ context.Context, name string, hop *Hop) (*fastpay.QC, error) {
	return d.Peer(name).Client.QC(hop.ID)
}

func (d networkDriver) Balance(ctx context.Context, name string) (uint256.Int, error) {
	clients := d.Clients()
	balance, _, err := clients[len(clients)-1].Balance(ctx, d.Peer(name).Client.Address())
	return balance, err
}

func (d networkDriver) Blocks(name string, res *Result) []replica.BlockSeen {
	return slices.DeleteFunc(slices.Clone(d.Peer(name).Replica.BlocksSeen()), func(b replica.BlockSeen) bool { return b.Block.Number < res.Edge })
}

// refusals describes a validator's refusal of a payment, as its payer received it.
func (d networkDriver) refusals(payer *Peer, id fastpay.ID) string {
	text := "no validator gave a reason"
	payer.Replica.Read(func(b *fastpay.Board) {
		for signer, r := range b.Rejects(id) {
			text = fmt.Sprintf("%s: %s", d.file.MemberName(d.committee.ID(), signer), r.Text)
		}
	})
	return text
}

// updateHop copies a peer's view of a payment into hop.
func (d networkDriver) updateHop(hop *Hop, p *Peer) {
	t, ok := p.Replica.Timeline(hop.ID)
	if !ok {
		return
	}
	for _, at := range t.Votes {
		if hop.Accepted.IsZero() || at.Before(hop.Accepted) {
			hop.Accepted = at
		}
	}
	hop.Certified, hop.HeightAtQC, hop.NextBlock = t.QC, t.HeightAtQC, t.NextBlock
	p.Replica.Read(func(b *fastpay.Board) {
		hop.Stage = b.Stage(hop.ID)
		if qc, ok := b.QC(hop.ID); ok {
			hop.Signers = nil
			for _, c := range qc.Certificates() {
				hop.Signers = append(hop.Signers, d.file.MemberName(d.committee.ID(), c.Signer()))
			}
		}
		if o, ok := b.Outcome(hop.ID); ok && hop.Stage.Rank() >= fastpay.StageIncluded.Rank() {
			hop.Included, hop.ChainTx = o.BlockNumber, o.TxHash
		}
	})
}
