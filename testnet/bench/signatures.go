package bench

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"golang.org/x/sync/errgroup"
)

// Cost is the time per operation while all cores run only that operation.
type Cost struct {
	Wall time.Duration // for the whole machine: with two cores, half the time of one operation
	CPU  time.Duration // of this process
}

// plus adds n times another cost.
func (c Cost) plus(n float64, other Cost) Cost {
	return Cost{c.Wall + time.Duration(n*float64(other.Wall)), c.CPU + time.Duration(n*float64(other.CPU))}
}

func (c Cost) mean(other Cost) Cost { return Cost{(c.Wall + other.Wall) / 2, (c.CPU + other.CPU) / 2} }

// Signatures holds the costs of the signature operations that every payment needs, measured with the product's code.
type Signatures struct {
	Sign    Cost // a payer's or a sponsor's signature
	Recover Cost // recovering the signer of such a signature
	Vote    Cost // a validator's signature over the root of a batch
	Check   Cost // verifying a vote
}

// Work describes the signature operations of one payment.
type Work struct {
	Validators int
	Quorum     int     // number of votes that are needed
	Batch      float64 // votes per signature
	// Apart means that payer and payee use different peers, so the payee's peer must verify the payment too.
	Apart bool
	// Settled adds the sponsor's signature, and the chain's recovery of both signatures.
	Settled bool
	// Vault means that Settled adds nothing, because a batch shares its signatures and the contract ignores the payer's.
	Vault bool
}

// Payment returns the minimum cost of a payment. The payer signs once, and each validator and the payee recover that
// signature. Each validator signs once per batch, and the payer, the payee and the other validators verify votes until
// they have a quorum.
func (s *Signatures) Payment(w Work) Cost {
	parties, payees := float64(w.Validators), 0.0
	if w.Apart {
		payees = 1
	}
	quorum := float64(w.Quorum)
	c := Cost{}.plus(1, s.Sign).plus(parties+payees, s.Recover)
	if w.Settled && !w.Vault {
		c = c.plus(1, s.Sign).plus(2, s.Recover)
	}
	return c.plus(parties/w.Batch, s.Vote).plus((parties*(quorum-1)+(1+payees)*quorum)/w.Batch, s.Check)
}

// Ceiling returns the payments per second that signatures alone would allow.
func (s *Signatures) Ceiling(w Work) float64 {
	return float64(time.Second) / float64(s.Payment(w).Wall)
}

// slice is how long one operation runs before the next has its turn, so that other load on the machine affects all
// operations equally.
const slice = 20 * time.Millisecond

// measureSignatures keeps all cores busy with signatures for about a duration.
func measureSignatures(ctx context.Context, p *signers, d time.Duration) (*Signatures, error) {
	tx, err := p.rules.SignTx(p.envelope(0), p.payer)
	if err != nil {
		return nil, err
	}
	hash, ids := tx.ID(), []fastpay.ID{tx.ID()}
	signature, err := tx76.SignSecp256k1(hash, p.payer)
	if err != nil {
		return nil, err
	}
	vote, err := p.vote(0, tx.ID())
	if err != nil {
		return nil, err
	}
	s := new(Signatures)
	kinds := []struct {
		cost *Cost
		do   func() error
		spent
	}{
		{cost: &s.Sign, do: func() error {
			_, err := tx76.SignSecp256k1(hash, p.payer)
			return err
		}},
		{cost: &s.Recover, do: func() error {
			_, _, err := tx76.Recover(hash, signature)
			return err
		}},
		{cost: &s.Vote, do: func() error {
			_, err := p.vote(0, tx.ID())
			return err
		}},
		{cost: &s.Check, do: func() error {
			_, err := fastpay.NewBatch(p.committee, 0, ids, vote)
			return err
		}},
	}
	for end := time.Now().Add(d); kinds[0].times == 0 || time.Now().Before(end); {
		for i := range kinds {
			if err := kinds[i].busy(ctx, kinds[i].do); err != nil {
				return nil, err
			}
		}
	}
	for _, k := range kinds {
		*k.cost = Cost{k.wall / time.Duration(k.times), k.cpu / time.Duration(k.times)}
	}
	return s, nil
}

// spent accumulates the time of an operation.
type spent struct {
	times     int64
	wall, cpu time.Duration
}

// busy repeats an operation on every core for a slice. It runs at least once, because a busy machine may not schedule
// it within the slice.
func (s *spent) busy(ctx context.Context, do func() error) error {
	wall, cpu := time.Now(), processTime()
	var times atomic.Int64
	var ending sync.Once
	var took time.Duration
	g, ctx := errgroup.WithContext(ctx)
	for range runtime.GOMAXPROCS(0) {
		g.Go(func() error {
			for again := true; again; again = time.Since(wall) < slice && ctx.Err() == nil {
				if err := do(); err != nil {
					return err
				}
				times.Add(1)
			}
			// From here on a core is idle.
			ending.Do(func() { took = time.Since(wall) })
			return ctx.Err()
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	s.times, s.wall, s.cpu = s.times+times.Load(), s.wall+took, s.cpu+processTime()-cpu
	return nil
}
