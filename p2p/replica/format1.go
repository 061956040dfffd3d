package replica

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/rlp"
	"golang.org/x/sync/errgroup"
)

// Stores of format 1 have a record of each payment with its votes, which was written anew
// with every vote, and records of promises with the QCs that they stood on. They are
// verified once more and written as pages when a peer of this version first opens them.
const (
	prefixPayment1 = 'p' // tx id → paymentRecord
	prefixVote1    = 'v' // tx id → promise of a validator; empty once it was taken over
	prefixPaid1    = 'j' // tx id → promise of a payer
)

// paymentRecord is the stored form of a payment and its votes.
type paymentRecord struct {
	Tx           []byte
	Certificates [][]byte
}

// upgradeStep is the number of records that are read and verified together.
const upgradeStep = 1_024

// upgrade takes a store of format 1 over. A crash on the way changes nothing.
func (p *pages) upgrade(b *fastpay.Board, into *fastpay.Restored) error {
	verifier := fastpay.NewVerifier(b.Rules(), b)
	w := p.store.NewWrite()
	var log []byte
	b.KeepLog()
	flush := func() error {
		log = b.TakeLog(log[:0])
		return p.write(w, log)
	}
	err := p.verifyEach(prefixPayment1, func(value []byte) (func(), error) {
		var rec paymentRecord
		if err := rlp.DecodeBytes(value, &rec); err != nil {
			return nil, fmt.Errorf("store is damaged: payment record: %w", err)
		}
		tx, err := b.Rules().ParseTx(rec.Tx)
		if err != nil {
			return func() { into.Skipped++ }, nil
		}
		var certificates []*fastpay.Certificate
		skipped := 0
		for _, raw := range rec.Certificates {
			c, err := verifier.ParseCertificate(tx.CommitteeID(), tx.ID(), raw)
			if err != nil {
				skipped++
				continue
			}
			certificates = append(certificates, c)
		}
		return func() {
			into.Skipped += skipped
			if committee, ok := b.Rules().Committee(tx.CommitteeID()); ok {
				if qc := fastpay.NewQC(committee, tx, certificates); qc != nil {
					_ = b.AddQC(qc) // a fresh Board knows none of it
				}
			}
			if err := b.AddTx(tx); err != nil && !errors.Is(err, fastpay.ErrKnown) {
				into.Skipped++
				return
			}
			for _, c := range certificates {
				_ = b.AddCertificate(c)
			}
		}, nil
	}, flush)
	if err != nil {
		return err
	}
	for _, prefix := range []byte{prefixVote1, prefixPaid1} {
		if err := p.upgradePromises(w, verifier, b, prefix, into, flush); err != nil {
			return err
		}
	}
	if err := errors.Join(w.DeleteRange([]byte{prefixPayment1}, []byte{prefixPayment1 + 1}),
		w.DeleteRange([]byte{prefixPaid1}, []byte{prefixPaid1 + 1})); err != nil {
		return err
	}
	return p.commitFormat(w)
}

// promises takes the promises of a store of format 1 over. Which votes a validator has
// given stays on record without their payments.
func (p *pages) upgradePromises(w *Write, verifier *fastpay.Verifier, b *fastpay.Board, prefix byte, into *fastpay.Restored, flush func() error) error {
	return p.verifyEach(prefix, func(value []byte) (func(), error) {
		promise, err := verifier.ParsePromise(value, b.Proved)
		if errors.Is(err, fastpay.WrongCommittee) {
			return func() {}, nil // no rule asks for it any more
		}
		if err != nil {
			return nil, fmt.Errorf("store holds an invalid promise: %w", err)
		}
		return func() {
			for _, qc := range promise.QCs {
				_ = b.AddQC(qc) // which one is held makes no difference
			}
			committee, _ := b.Rules().Committee(promise.Tx.CommitteeID()) // it was verified
			mine := &fastpay.Promise{Tx: promise.Tx, Height: promise.Height}
			fastpay.NewLedger(b, committee).Record(mine)
			into.Promises = append(into.Promises, mine)
			if prefix == prefixVote1 {
				id := promise.Tx.ID()
				_ = w.Set(append([]byte{prefixVote1}, id[:]...), nil) // a batch takes everything
			}
		}, nil
	}, flush)
}

// verified verifies the values of a key space on all cores, and then takes them in order.
func (p *pages) verifyEach(prefix byte, verify func(value []byte) (take func(), err error), flush func() error) error {
	var values [][]byte
	run := func() error {
		takes := make([]func(), len(values))
		var g errgroup.Group
		g.SetLimit(runtime.GOMAXPROCS(0))
		for i, value := range values {
			g.Go(func() (err error) {
				takes[i], err = verify(value)
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return err
		}
		for _, take := range takes {
			take()
		}
		values = values[:0]
		return flush()
	}
	err := p.store.Each([]byte{prefix}, func(_, value []byte) error {
		values = append(values, append([]byte(nil), value...))
		if len(values) == upgradeStep {
			return run()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return run()
}

// format makes a set of changes durable with the number of this format, and with a payment
// record that no program of format 1 can read: one that saw an empty store here would sign
// for slots a second time. An empty page comes with them: a store that knows its format has a page.
func (p *pages) commitFormat(w *Write) error {
	unreadable := append([]byte{prefixPayment1}, make([]byte, 32)...)
	if err := errors.Join(w.Set([]byte{storekey.PeerFormat}, []byte{2}), w.Set(unreadable, nil), p.add(w, nil)); err != nil {
		return err
	}
	return p.store.Commit(w, true)
}
