//go:build e2e

package p2p_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/stretchr/testify/require"
)

// A message that can never be valid is dropped and penalized. One that an honest peer could have relayed is only
// dropped.
func TestGossipOfJunk(t *testing.T) {
	item := func(tx *fastpay.Tx) rlp.RawValue { return fastpay.Payment{Tx: tx}.Encode() }
	message := func(value []byte) []byte { return p2p.EncodePayload(value, 0) }
	list := func(items ...rlp.RawValue) []byte { return message(mustRLP(items)) }
	forged := func(data []byte) []byte { // breaks the signature at the end
		data = bytes.Clone(data)
		data[len(data)-1] ^= 1
		return data
	}
	for _, c := range []struct {
		name     string
		kind     string
		data     func(w *p2p.World) []byte
		code     fastpay.Code
		rejected bool
	}{
		{"not rlp", "tx", func(*p2p.World) []byte { return []byte("hello") }, fastpay.InvalidFormat, true},
		{"empty list", "tx", func(*p2p.World) []byte { return list() }, fastpay.InvalidFormat, true},
		{"no count of reached validators", "cert", func(w *p2p.World) []byte {
			return mustRLP([]rlp.RawValue{w.Batch(w.Now, 0, fastpay.ID{1}).Encode()})
		}, fastpay.InvalidFormat, true},
		{"no bytes", "cert", func(*p2p.World) []byte { return nil }, fastpay.InvalidFormat, true},
		{"oversized", "tx", func(*p2p.World) []byte { return message(mustRLP(make([]byte, fastpay.MaxMessageSize))) }, fastpay.InvalidFormat, true},
		{"trailing byte", "cert", func(w *p2p.World) []byte {
			return append(message(w.Batch(w.Now, 0, fastpay.ID{1}).Encode()), 0x80)
		}, fastpay.InvalidFormat, true},
		{"forged payment among good ones", "tx", func(w *p2p.World) []byte {
			bad := forged(w.Tx(w.Now, 8, 0).Encode())
			return list(item(w.Tx(w.Now, 9, 0)), mustRLP([]any{rlp.RawValue(bad), []rlp.RawValue{}}))
		}, fastpay.InvalidFormat, true},
		{"forged votes", "cert", func(w *p2p.World) []byte { return message(forged(w.Batch(w.Now, 0, fastpay.ID{1}).Encode())) }, fastpay.InvalidFormat, true},
		{"forged head", "head", func(w *p2p.World) []byte { return message(forged(w.Head(w.Now, 0, 1).Encode())) }, fastpay.InvalidFormat, true},
		{"payment in the next committee's name", "tx", func(w *p2p.World) []byte { return list(item(w.Tx(w.Later, 0, 0))) }, fastpay.InvalidFormat, true},
		{"votes in the next committee's name", "cert", func(w *p2p.World) []byte { return message(w.Batch(w.Later, 0, fastpay.ID{1}).Encode()) }, fastpay.InvalidFormat, true},
		{"no evidence of anything", "evidence", func(w *p2p.World) []byte {
			tx := rlp.RawValue(w.Tx(w.Now, 0, 0).Encode())
			return message(mustRLP([]any{uint(0), tx, tx}))
		}, fastpay.InvalidFormat, true},
		{"payment of another network", "tx", func(w *p2p.World) []byte {
			f := p2p.NewForeignWorld(w.T)
			return list(item(f.Tx(f.Now, 0, 0)))
		}, fastpay.WrongCommittee, false},
		{"votes of another network", "cert", func(w *p2p.World) []byte {
			f := p2p.NewForeignWorld(w.T)
			return message(f.Batch(f.Now, 0, fastpay.ID{1}).Encode())
		}, fastpay.WrongCommittee, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, 2, func(s *simulation) {
				all := s.startAll()
				evil := s.start("c0", -1)
				s.ready(evil)
				s.net.Partition([]string{"c0"}, []string{"v1"}) // v1 gets only what v0 forwards
				require.NoError(s, evil.PublishRaw(s.Context(), s.world.Now.ID(), c.kind, c.data(s.world)))
				result, other := "rejected", "ignored"
				if !c.rejected {
					result, other = other, result
				}
				s.until("validated by v0", time.Second, func() bool { return all[0].count("allegro_gossip_messages_total", "result", result) == 1 })
				if n := all[0].count("allegro_gossip_messages_total", "result", other); n != 0 {
					s.Errorf("%v messages are %s", n, other)
				}
				if n := all[0].count("allegro_gossip_rejected_total", "topic", c.kind, "code", string(c.code)); n != 1 {
					s.Errorf("%v messages count as %s, want 1", n, c.code)
				}
				time.Sleep(3 * time.Second) // long enough for IHAVE
				for _, a := range all {
					if n := len(a.rec.Payments()) + len(a.rec.Batches()) + len(a.rec.Heads()) + len(a.rec.Evidence()); n != 0 {
						s.Errorf("%s received %d values", a.host.Name(), n)
					}
				}
				if n := all[1].count("allegro_gossip_messages_total"); n != 0 {
					s.Errorf("v0 forwarded it: v1 got %v messages", n)
				}
				time.Sleep(10 * time.Second) // wait for the next score inspection
				if score := all[0].peer(evil.ID()).Score; (score < 0) != c.rejected {
					s.Errorf("the sender's score is %v", score)
				}
			})
		})
	}
}
