package fastpay

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Any excerpt of a batch yields the same certificates as the whole batch.
func TestExcerptProvesTheSameVotesAsItsBatch(t *testing.T) {
	n := newNetwork4(t)
	rng := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{1, 2, 3, 7, 8, 33, MaxBatch - 1, MaxBatch} {
		batch := n.batch(t, n.c, 2, ids(size)...)
		for _, some := range []int{1, 2, size / 2, size} {
			indexes := rng.Perm(size)[:min(max(some, 1), size)]
			slices.Sort(indexes)
			encoded := batch.Excerpt(indexes).Encode()
			equal(t, "appended excerpt", string(batch.AppendExcerpt([]byte("x"), indexes)), "x"+string(encoded))
			x, err := n.ParseExcerpt(encoded)
			noError(t, err)
			equal(t, "signer", x.Signer(), 2)
			for i, index := range indexes {
				equal(t, "id", x.IDs()[i], batch.IDs()[index])
				if !slices.Equal(x.Certificate(i).Encode(), batch.Certificate(index).Encode()) {
					t.Fatalf("batch of %d, excerpt of %d: the certificate at place %d is another one", size, len(indexes), index)
				}
			}
		}
	}
}

func TestExcerptRefusals(t *testing.T) {
	n := newNetwork4(t)
	good := n.batch(t, n.c, 1, ids(9)...).Excerpt([]int{2, 3, 8}).Encode()
	change := func(f func([]any) []any) []byte { return reencode(t, good, f) }
	field := func(i int, f func([]byte) []byte) []byte {
		return change(func(l []any) []any { l[i] = f(slices.Clone(l[i].([]byte))); return l })
	}
	cut := func(k int) func([]byte) []byte { return func(b []byte) []byte { return b[:len(b)-k] } }
	flip := func(i int) func([]byte) []byte { return func(b []byte) []byte { b[i] ^= 1; return b } }
	for _, c := range []struct {
		name string
		raw  []byte
		code Code
		text string
	}{
		{"unknown committee", field(0, flip(0)), WrongCommittee, "not in this network file"},
		{"another signer", field(1, func([]byte) []byte { return []byte{2} }), InvalidFormat, "does not verify"},
		{"no such signer", field(1, func([]byte) []byte { return []byte{9} }), InvalidFormat, "signer 9 is not in committee"},
		{"another count", field(2, func([]byte) []byte { return []byte{10} }), InvalidFormat, ""},
		{"no batch", field(2, func([]byte) []byte { return nil }), InvalidFormat, "batch of 0 votes"},
		{"no places", field(3, func([]byte) []byte { return nil }), InvalidFormat, "0 bytes of indexes"},
		{"a place beyond the batch", field(3, func(b []byte) []byte { b[5] = 9; return b }), InvalidFormat, "strictly ascending"},
		{"places that descend", field(3, func(b []byte) []byte { b[1], b[3] = b[3], b[1]; return b }), InvalidFormat, "strictly ascending"},
		{"another place", field(3, func(b []byte) []byte { b[1] = 1; return b }), InvalidFormat, ""},
		{"an id left out", field(4, cut(32)), InvalidFormat, "bytes of indexes"},
		{"an id changed", field(4, flip(40)), InvalidFormat, "does not verify"},
		{"a hash left out", field(5, cut(32)), InvalidFormat, "does not fit"},
		{"a hash too many", field(5, func(b []byte) []byte { return append(b, b[:32]...) }), InvalidFormat, "does not fit"},
		{"half a hash", field(5, cut(1)), InvalidFormat, "of proof"},
		{"signature changed", field(6, flip(3)), InvalidFormat, "does not verify"},
		{"a field too many", change(func(l []any) []any { return append(l, []byte{1}) }), InvalidFormat, "canonical rlp"},
		{"trailing byte", append(slices.Clone(good), 0), InvalidFormat, "canonical rlp"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := n.ParseExcerpt(c.raw)
			refused(t, err, c.code, c.text)
		})
	}
}

func FuzzParseExcerpt(f *testing.F) {
	n := newNetwork4(f)
	fuzzDecoder[[]any](f, encoded(n.ParseExcerpt),
		n.batch(f, n.c, 1, ids(9)...).Excerpt([]int{2, 3, 8}).Encode(), n.batch(f, n.c, 0, ids(1)...).Excerpt([]int{0}).Encode())
}
