package fastpay

import (
	"errors"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Payments and votes are encoded and decoded by hand, because reflection would cost a tenth as much as verifying their
// signatures. Other values use encode and decode.

var errList = errors.New("wrong number of values")

// reader reads consecutive values of canonical RLP. After the first error, it keeps that error and returns zero values.
type reader struct {
	rest []byte
	err  error
}

// readList returns a reader for the elements of data, which must be exactly one list.
func readList(data []byte) reader {
	content, rest, err := rlp.SplitList(data)
	if err == nil && len(rest) > 0 {
		err = errList
	}
	return reader{content, err}
}

// list returns a reader for the next value, which must be a list.
func (r *reader) list() reader {
	if r.err != nil {
		return reader{err: r.err}
	}
	var content []byte
	content, r.rest, r.err = rlp.SplitList(r.rest)
	return reader{content, r.err}
}

// raw returns the encoding of the next value.
func (r *reader) raw() []byte {
	if r.err != nil {
		return nil
	}
	all := r.rest
	_, _, r.rest, r.err = rlp.Split(all)
	if r.err != nil {
		return nil
	}
	return all[:len(all)-len(r.rest)]
}

func (r *reader) bytes() []byte {
	if r.err != nil {
		return nil
	}
	var content []byte
	content, r.rest, r.err = rlp.SplitString(r.rest)
	return content
}

// fixed reads a string of exactly the length of dst.
func (r *reader) fixed(dst []byte) {
	content := r.bytes()
	if r.err == nil && len(content) != len(dst) {
		r.err = errors.New("a string has the wrong length")
	}
	if r.err == nil {
		copy(dst, content)
	}
}

func (r *reader) uint() uint64 {
	if r.err != nil {
		return 0
	}
	var x uint64
	x, r.rest, r.err = rlp.SplitUint64(r.rest)
	return x
}

func (r *reader) uint256(z *uint256.Int) {
	content := r.bytes()
	switch {
	case r.err != nil:
	case len(content) > 32 || len(content) > 0 && content[0] == 0:
		r.err = rlp.ErrCanonInt
	default:
		z.SetBytes(content)
	}
}

// hashes reads a list of hashes. The result is never nil.
func (r *reader) hashes() []common.Hash {
	list := r.list()
	hashes := make([]common.Hash, 0, len(list.rest)/33)
	for list.more() {
		var h common.Hash
		list.fixed(h[:])
		hashes = append(hashes, h)
	}
	r.err = list.err
	return hashes
}

// more reports whether the list has another value.
func (r *reader) more() bool { return r.err == nil && len(r.rest) > 0 }

// end returns the first error, or an error if values remain.
func (r *reader) end() error {
	if r.err == nil && len(r.rest) > 0 {
		r.err = errList
	}
	return r.err
}

func appendString(dst, s []byte) []byte {
	if len(s) == 1 && s[0] < 0x80 {
		return append(dst, s[0])
	}
	return append(appendStringHeader(dst, len(s)), s...)
}

func appendStringHeader(dst []byte, size int) []byte {
	if size < 56 {
		return append(dst, 0x80+byte(size))
	}
	return appendLength(dst, 0xb7, size)
}

func appendHashes(dst []byte, hashes []common.Hash) []byte {
	dst = appendList(dst, 33*len(hashes))
	for i := range hashes {
		dst = appendString(dst, hashes[i][:])
	}
	return dst
}

func appendUint256(dst []byte, z *uint256.Int) []byte {
	if z.IsUint64() {
		return rlp.AppendUint64(dst, z.Uint64())
	}
	b := z.Bytes32()
	return appendString(dst, b[32-z.ByteLen():])
}

// appendList appends the header of a list whose values have size bytes.
func appendList(dst []byte, size int) []byte {
	if size < 56 {
		return append(dst, 0xc0+byte(size))
	}
	return appendLength(dst, 0xf7, size)
}

// appendLength appends the header for a length above 55: a byte that encodes the length's size, then the length.
func appendLength(dst []byte, base byte, n int) []byte {
	switch {
	case n < 1<<8:
		return append(dst, base+1, byte(n))
	case n < 1<<16:
		return append(dst, base+2, byte(n>>8), byte(n))
	default:
		return append(dst, base+3, byte(n>>16), byte(n>>8), byte(n))
	}
}

// listSize returns the length of a list whose contents have the given length.
func listSize(content int) int { return int(rlp.ListSize(uint64(content))) }
