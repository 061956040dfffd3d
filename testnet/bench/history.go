package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"golang.org/x/sync/errgroup"
)

const (
	// fillTime bounds the time for building up a network's history.
	fillTime = time.Hour
	// idleTime is how long idle peers are measured.
	idleTime = 20 * time.Second
	// bystander is a client that neither pays nor is paid.
	bystander = "bystander"
)

// history measures peers that hold many finalized payments.
func (t *table) history(ctx context.Context) error {
	cfg := t.Config
	cfg.Settle, cfg.Tell, cfg.Aggregators = true, true, 1
	return withNetwork(ctx, cfg, func(n *Network) error {
		if err := n.net.Add(ctx, bystander, p2p.RoleClient); err != nil {
			return err
		}
		peers := len(n.net.Peers)
		empty, err := n.state(ctx)
		if err != nil {
			return err
		}
		filled, err := n.Run(ctx, Load{InFlight: busyInFlight, For: fillTime, Most: t.Payments})
		if err != nil {
			return err
		}
		t.noteLost(filled)
		if err := n.awaitHeight(ctx, (*fastpay.Board).Finalized); err != nil {
			return err
		}
		full, err := n.state(ctx)
		if err != nil {
			return err
		}
		each := func(cpu time.Duration) float64 { return 100 * float64(cpu) / float64(idleTime) / float64(peers) }
		t.add(idle, each(full.cpu), "%d peers and their chain in one process, after %d payments", peers, filled.Paid)
		t.add(idleOfEmpty, ratio(full.cpu, empty.cpu), "%.2f %% ÷ %.2f %%", each(full.cpu), each(empty.cpu))
		t.add(disk, float64(full.disk-empty.disk)/1024/float64(max(filled.Paid, 1)), "%.1f MiB for %d payments", float64(full.disk-empty.disk)/(1<<20), filled.Paid)
		if err := t.restartPayee(ctx, n); err != nil {
			return err
		}
		if err := t.restartValidators(ctx, n); err != nil {
			return err
		}
		if _, err := n.Check(ctx); err != nil {
			return err
		}
		return t.heapOfEach(n, empty.heap/uint64(peers), filled.Paid)
	})
}

// state is the resource usage of idle peers.
type state struct {
	cpu  time.Duration // within idleTime
	heap uint64
	disk int64 // of one validator
}

func (n *Network) state(ctx context.Context) (s state, err error) {
	s.heap = heap()
	before := processTime()
	for begin := time.Now(); time.Since(begin) < idleTime; {
		n.cfg.report("idle peers", float64(time.Since(begin))/float64(idleTime))
		if err := wake.Sleep(ctx, idleTime/20); err != nil {
			return s, err
		}
	}
	s.cpu = processTime() - before
	s.disk, err = diskOf(filepath.Join(n.cfg.Dir, testnet.ValidatorName(0)))
	return s, err
}

// diskOf returns the disk usage of the files under a directory.
func diskOf(dir string) (bytes int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the peer has just removed it
		}
		if err == nil && d.Type().IsRegular() {
			bytes += diskUsage(info)
		}
		return err
	})
	return bytes, err
}

// restart restarts peers, and points the payers to the new instances.
func (n *Network) restart(ctx context.Context, names ...string) error {
	if err := n.net.RestartAll(ctx, names...); err != nil {
		return err
	}
	for _, p := range n.payers {
		p.wallet = n.net.Peer(p.peer).Client
	}
	return nil
}

// restartPayee restarts a payee's peer and pays it immediately.
func (t *table) restartPayee(ctx context.Context, n *Network) error {
	payee := n.payers[0].payee.peer
	if err := n.restart(ctx, payee); err != nil {
		return err
	}
	if err := n.net.WaitReady(ctx); err != nil {
		return err
	}
	r, err := n.Run(ctx, Load{Rate: notifyRate, Payers: 1, For: t.For, Cold: true})
	if err != nil {
		return err
	}
	t.noteLost(r)
	t.add(notifiedRestarted, ms(r.After.At(0.99)), "%s, after %d payments", r.After.figures(), t.Payments)
	return nil
}

// restartValidators restarts all validators at once, and measures the time until the first QC.
func (t *table) restartValidators(ctx context.Context, n *Network) error {
	var names []string
	var stopping, starting errgroup.Group
	for i := range n.cfg.Validators {
		names = append(names, testnet.ValidatorName(i))
		stopping.Go(n.net.Peer(names[i]).Stop)
	}
	if err := stopping.Wait(); err != nil {
		return err
	}
	t.report("restarted validators", 0)
	begin := time.Now()
	starting.Go(func() error { return n.net.RestartAll(ctx, names...) })
	p := n.payers[0]
	id, err := p.pay(ctx, p.payee, client.Parents{Auto: true})
	if err == nil {
		var stage fastpay.Stage
		if stage, err = p.wallet.Wait(ctx, id, fastpay.StageCertified); err == nil && stage.Rank() < fastpay.StageCertified.Rank() {
			err = fmt.Errorf("the first payment after the restart is %s", stage)
		}
	}
	took := time.Since(begin)
	if err := errors.Join(err, starting.Wait()); err != nil {
		return err
	}
	p.countCertified(p.payee)
	t.add(restarted, took.Seconds(), "%d validators, after %d payments", n.cfg.Validators, t.Payments)
	_, err = n.settle(ctx)
	return err
}

// heapOfEach measures the heap of one peer of each kind by stopping it. base is the heap of a peer without payments.
// The result is divided by the stored payments for a validator and a wallet, and by all payments for the other peers,
// whose heap must not grow with them.
func (t *table) heapOfEach(n *Network, base uint64, payments int) error {
	worst, figures := 0.0, ""
	for _, kind := range []struct {
		what, name string
		holds      bool
	}{
		{"validator", testnet.ValidatorName(0), true}, {"wallet", n.payers[0].peer, true},
		{"aggregator", testnet.AggregatorName(0), false}, {"idle wallet", bystander, false},
	} {
		of := payments
		if kind.holds {
			n.net.Peer(kind.name).Replica.Read(func(b *fastpay.Board) { of = b.Len() })
		}
		before := heap()
		if err := n.net.Remove(kind.name); err != nil {
			return err
		}
		for _, p := range n.payers {
			if p.peer == kind.name {
				p.wallet = nil
			}
		}
		each := max(float64(before)-float64(heap())-float64(base), 0) / 1024 / float64(max(of, 1))
		worst = max(worst, each)
		figures += fmt.Sprintf("%s %.2f, ", kind.what, each)
	}
	t.add(heapEach, worst, "%safter %d payments", figures, payments)
	return nil
}
