package p2p

import (
	"bytes"
	"hash/maphash"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/parallel"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
)

// verifier verifies all incoming data. It extends [fastpay.Verifier] to use all cores, and to verify a payment only
// once when several peers send it before the role has stored it. It is safe for concurrent use.
type verifier struct {
	*fastpay.Verifier
	cores parallel.Pool
	seed  maphash.Seed

	mu                sync.Mutex
	current, previous map[uint64]*verification // by the hash of the payment's bytes; guarded by mu
}

// verification is a running or recent verification of a payment.
type verification struct {
	done    sync.WaitGroup // waits until tx and err are set
	tx      *fastpay.Tx
	err     error
	invalid []byte // a copy of the bytes that err refers to
}

// maxVerifications limits the cache to half a second of payments at the highest rate. When it is full, the older half
// is dropped; by then the role has stored those payments.
const maxVerifications = 4096

func newVerifier(rules *fastpay.Rules, held fastpay.Memory) *verifier {
	return &verifier{
		Verifier: fastpay.NewVerifier(rules, held), cores: parallel.NewPool(), seed: maphash.MakeSeed(),
		current: make(map[uint64]*verification), previous: make(map[uint64]*verification),
	}
}

// tx is like [fastpay.Verifier.ParseTx]. Concurrent calls with the same bytes share one verification.
func (v *verifier) tx(raw []byte) (*fastpay.Tx, error) { return v.result(v.start(raw), raw) }

// start verifies a payment, unless another call is doing so or has done so. In that case it returns without waiting, so that
// goroutines with the same payments divide the work.
func (v *verifier) start(raw []byte) *verification {
	key := maphash.Bytes(v.seed, raw)
	v.mu.Lock()
	s := v.current[key]
	if s == nil {
		s = v.previous[key]
	}
	if s != nil {
		v.mu.Unlock()
		return s
	}
	if len(v.current) >= maxVerifications/2 {
		clear(v.previous)
		v.current, v.previous = v.previous, v.current
	}
	s = &verification{err: fastpay.TemporaryUnavailable} // the result for other callers if ParseTx panics
	s.done.Add(1)
	v.current[key] = s
	v.mu.Unlock()

	defer func() {
		if s.err != nil {
			s.invalid = bytes.Clone(raw)
			v.forget(key, s) // a later attempt may succeed, for example once the committee is known
		}
		s.done.Done()
	}()
	s.tx, s.err = v.ParseTx(raw)
	return s
}

func (v *verifier) forget(key uint64, s *verification) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, m := range []map[uint64]*verification{v.current, v.previous} {
		if m[key] == s {
			delete(m, key)
		}
	}
}

// result waits for the verification that start has returned for raw. The hash is not cryptographic, so a result applies only
// to the same bytes.
func (v *verifier) result(s *verification, raw []byte) (*fastpay.Tx, error) {
	s.done.Wait()
	var scratch [512]byte
	verified := s.invalid
	if s.err == nil {
		verified = s.tx.AppendTo(scratch[:0])
	}
	if !bytes.Equal(verified, raw) {
		return v.ParseTx(raw)
	}
	return s.tx, s.err
}

// payment verifies an item of a tx message. It ignores trailing fields that a later version has added.
func (v *verifier) payment(item []byte) (fastpay.Payment, error) {
	tx, parents, extended, ok := splitItem(item)
	switch {
	case ok && len(parents) == 1: // an empty list
		tx, err := v.tx(tx)
		return fastpay.Payment{Tx: tx}, err
	case ok && extended:
		item = wire.Encode([]rlp.RawValue{tx, parents})
	}
	return v.ParsePayment(item)
}

// payments verifies the items of a tx message in parallel, and returns a payment or an error for each.
func (v *verifier) payments(items [][]byte) ([]fastpay.Payment, []error) {
	payments, errs := make([]fastpay.Payment, len(items)), make([]error, len(items))
	v.cores.Each(len(items), func(i int) { payments[i], errs[i] = v.payment(items[i]) })
	return payments, errs
}

// splitItem returns the two known fields of an item, and whether more follow. ok is false if the item is malformed.
func splitItem(item []byte) (tx, parents []byte, extended, ok bool) {
	fields, rest, err := rlp.SplitList(item)
	if err != nil || len(rest) > 0 {
		return nil, nil, false, false
	}
	kind, _, rest, err := rlp.Split(fields)
	if err != nil || kind != rlp.List {
		return nil, nil, false, false
	}
	tx, fields = fields[:len(fields)-len(rest)], rest
	kind, _, rest, err = rlp.Split(fields)
	if err != nil || kind != rlp.List {
		return nil, nil, false, false
	}
	return tx, fields[:len(fields)-len(rest)], len(rest) > 0, true
}
