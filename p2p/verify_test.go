package p2p

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
)

// countingMemory is an empty fastpay.Memory that counts lookups. Each verification makes one.
type countingMemory struct{ asked atomic.Int32 }

func (c *countingMemory) Tx(fastpay.ID) (*fastpay.Tx, bool) {
	c.asked.Add(1)
	return nil, false
}

// A payment is verified once although many peers send it concurrently, in buffers that are overwritten afterwards.
func TestPaymentIsVerifiedOnce(t *testing.T) {
	w, held := NewWorld(t, 1), &countingMemory{}
	v := newVerifier(w.Rules, held)
	want := w.Tx(w.Now, 0, 0)
	got := make([]*fastpay.Tx, 32)
	var peers sync.WaitGroup
	for i := range got {
		peers.Go(func() {
			raw := bytes.Clone(want.Encode())
			got[i], _ = v.tx(raw)
			clear(raw)
		})
	}
	peers.Wait()
	for _, tx := range got {
		if tx == nil || tx != got[0] || tx.ID() != want.ID() {
			t.Fatalf("the payment is returned as %v and %v", got[0], tx)
		}
	}
	if n := held.asked.Load(); n != 1 {
		t.Errorf("it is verified %d times", n)
	}
	// An invalid payment is rejected the second time too.
	forged := bytes.Clone(want.Encode())
	forged[len(forged)-1] ^= 1
	for range 2 {
		if _, err := v.tx(forged); !errors.Is(err, fastpay.InvalidFormat) {
			t.Errorf("a forged payment: %v", err)
		}
	}
	// The cache is bounded.
	for i := range 2 * maxVerifications {
		raw := bytes.Clone(want.Encode())
		raw[len(raw)-1-i%60] ^= byte(1 + i/60)
		_, _ = v.tx(raw)
	}
	if n := len(v.current) + len(v.previous); n > maxVerifications {
		t.Errorf("%d payments are remembered", n)
	}
}

// A payment whose hash collides with that of a verified one is verified itself.
func TestCacheDoesNotTrustItsHash(t *testing.T) {
	w := NewWorld(t, 1)
	v := newVerifier(w.Rules, nil)
	cached, other := v.start(w.Tx(w.Now, 0, 0).Encode()), w.Tx(w.Now, 1, 0)
	if tx, err := v.result(cached, other.Encode()); err != nil || tx.ID() != other.ID() {
		t.Errorf("another payment is returned as %v, %v", tx, err)
	}
	forged := cached.tx.Encode()
	forged[len(forged)-1] ^= 1
	if _, err := v.result(cached, forged); !errors.Is(err, fastpay.InvalidFormat) {
		t.Errorf("a forged payment: %v", err)
	}
	if _, err := v.result(v.start(forged), other.Encode()); err != nil {
		t.Errorf("a valid payment gets the error of a forged one: %v", err)
	}
}

// Items decode with and without parents' QCs, and with fields from a later version.
func TestItemsOfTxMessages(t *testing.T) {
	w := NewWorld(t, 2)
	v := newVerifier(w.Rules, nil)
	tx, qc := w.Tx(w.Now, 0, 0), w.QC(w.Now, w.Tx(w.Now, 1, 0))
	type list = []any
	raw := func(b []byte) any { return rlp.RawValue(b) }
	for _, c := range []struct {
		name    string
		item    []byte
		parents int // -1 if the item is invalid
	}{
		{"alone", fastpay.Payment{Tx: tx}.Encode(), 0},
		{"with a parent", fastpay.Payment{Tx: tx, Parents: []*fastpay.QC{qc}}.Encode(), 1},
		{"alone, of a later version", wire.Encode(list{raw(tx.Encode()), list{}, "note"}), 0},
		{"with a parent, of a later version", wire.Encode(list{raw(tx.Encode()), list{raw(qc.Encode())}, "note", list{}}), 1},
		{"without parents", wire.Encode(list{raw(tx.Encode())}), -1},
		{"no list", wire.Encode("item"), -1},
		{"trailing", append(fastpay.Payment{Tx: tx}.Encode(), 0x80), -1},
		{"nothing", nil, -1},
	} {
		p, err := v.payment(c.item)
		if (err == nil) != (c.parents >= 0) || err != nil && !errors.Is(err, fastpay.InvalidFormat) {
			t.Errorf("%s: %v", c.name, err)
		}
		if err == nil && (p.Tx.ID() != tx.ID() || len(p.Parents) != c.parents) {
			t.Errorf("%s: %d parents, want %d", c.name, len(p.Parents), c.parents)
		}
	}
}
