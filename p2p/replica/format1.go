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

// A store of format 1 has one record per payment with its votes, and one per promise with the QCs that it depends on.
// When such a store is first opened, the records are verified again and converted to log pages.

// paymentRecord is the stored form of a payment and its votes.
type paymentRecord struct {
	Tx           []byte
	Certificates [][]byte
}

// upgradeStep is the number of records that are read and verified together.
const upgradeStep = 1_024

// upgrade converts a store of format 1 atomically, so a crash leaves it unchanged.
func (p *pages) upgrade(b *fastpay.Board, into *fastpay.Restored) error {
	verifier := fastpay.NewVerifier(b.Rules(), b)
	w := p.store.NewWrite()
	var log []byte
	b.KeepLog()
	flush := func() error {
		log = b.TakeLog(log[:0])
		return p.write(w, log)
	}
	err := p.verifyEach(storekey.PeerPayment1, func(value []byte) (func(), error) {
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
					_ = b.AddQC(qc) // the Board is empty, so the QC is new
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
	for _, prefix := range []byte{storekey.ValidatorVote1, storekey.PeerPaid1} {
		if err := p.upgradePromises(w, verifier, b, prefix, into, flush); err != nil {
			return err
		}
	}
	if err := errors.Join(w.DeleteRange([]byte{storekey.PeerPayment1}, []byte{storekey.PeerPayment1 + 1}),
		w.DeleteRange([]byte{storekey.PeerPaid1}, []byte{storekey.PeerPaid1 + 1})); err != nil {
		return err
	}
	return p.commitFormat(w)
}

// upgradePromises converts the promises of a format 1 store. A validator keeps the ids of its votes, without the
// payments.
func (p *pages) upgradePromises(w *Write, verifier *fastpay.Verifier, b *fastpay.Board, prefix byte, into *fastpay.Restored, flush func() error) error {
	return p.verifyEach(prefix, func(value []byte) (func(), error) {
		promise, err := verifier.ParsePromise(value, b.Proved)
		if errors.Is(err, fastpay.WrongCommittee) {
			return func() {}, nil // the committee is no longer in the network file
		}
		if err != nil {
			return nil, fmt.Errorf("store holds an invalid promise: %w", err)
		}
		return func() {
			for _, qc := range promise.QCs {
				_ = b.AddQC(qc) // any QC of the payment will do
			}
			committee, _ := b.Rules().Committee(promise.Tx.CommitteeID()) // ParsePromise has checked the committee
			mine := &fastpay.Promise{Tx: promise.Tx, Height: promise.Height}
			fastpay.NewLedger(b, committee).Record(mine)
			into.Promises = append(into.Promises, mine)
			if prefix == storekey.ValidatorVote1 {
				id := promise.Tx.ID()
				_ = w.Set(append([]byte{storekey.ValidatorVote1}, id[:]...), nil) // adding to a batch cannot fail
			}
		}, nil
	}, flush)
}

// verifyEach verifies the values under a prefix on all cores, and then applies them in order.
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

// commitFormat durably commits w with the format number. It adds a payment record that format 1 programs cannot decode,
// because they would otherwise see an empty store and sign for used slots again. It also adds an empty page, so that a
// store with a format number always has a page.
func (p *pages) commitFormat(w *Write) error {
	unreadable := append([]byte{storekey.PeerPayment1}, make([]byte, 32)...)
	if err := errors.Join(w.Set([]byte{storekey.PeerFormat}, []byte{2}), w.Set(unreadable, nil), p.add(w, nil)); err != nil {
		return err
	}
	return p.store.Commit(w, true)
}
