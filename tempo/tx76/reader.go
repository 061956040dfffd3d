package tx76

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// reader consumes RLP items and tracks its offset in the transaction. Errors are sticky: after the first one all reads
// return zero values, so a decoder needs no check after each field.
type reader struct {
	rest   []byte
	offset int // of rest[0] in the wire form
	err    *error
}

// fault records the first error with its offset.
func (r *reader) fault(at int, field, format string, args ...any) {
	if *r.err == nil {
		*r.err = fmt.Errorf("%w: %s at byte %d: %s", ErrMalformed, field, at, fmt.Sprintf(format, args...))
	}
}

func (r *reader) failed() bool { return *r.err != nil }

// more reports whether items remain.
func (r *reader) more() bool { return !r.failed() && len(r.rest) > 0 }

// atList reports whether the next item is a list. It is false at the end.
func (r *reader) atList() bool { return len(r.rest) > 0 && r.rest[0] >= 0xc0 }

// item reads the next item and returns its content and the content's offset. It rejects non-minimal length headers, and
// a header on a single byte below 0x80.
func (r *reader) item(field string, want rlp.Kind) (content []byte, start int) {
	if r.failed() {
		return nil, 0
	}
	at := r.offset
	if len(r.rest) == 0 {
		r.fault(at, field, "missing")
		return nil, 0
	}
	kind, content, rest, err := rlp.Split(r.rest)
	switch {
	case err != nil:
		r.fault(at, field, "%v", err)
		return nil, 0
	case want == rlp.List && kind != rlp.List:
		r.fault(at, field, "expected a list, got a byte string")
		return nil, 0
	case want == rlp.String && kind == rlp.List:
		r.fault(at, field, "expected a byte string, got a list")
		return nil, 0
	}
	r.offset += len(r.rest) - len(rest)
	r.rest = rest
	return content, r.offset - len(content)
}

// bytes reads a byte string of any length. The result aliases the input.
func (r *reader) bytes(field string) []byte {
	b, _ := r.item(field, rlp.String)
	return b
}

// integer reads a big-endian integer of at most size bytes, without leading zeros. Zero is the empty string.
func (r *reader) integer(field string, size int) []byte {
	b, at := r.item(field, rlp.String)
	switch {
	case len(b) > size:
		r.fault(at, field, "integer of %d bytes, at most %d fit", len(b), size)
		return nil
	case len(b) > 0 && b[0] == 0:
		r.fault(at, field, "integer with a leading zero byte")
		return nil
	}
	return b
}

func (r *reader) uint64(field string) uint64 {
	var x uint64
	for _, b := range r.integer(field, 8) {
		x = x<<8 | uint64(b)
	}
	return x
}

// uint256 reads an integer of at most size bytes.
func (r *reader) uint256(field string, size int) (x uint256.Int) {
	x.SetBytes(r.integer(field, size))
	return x
}

// fixed reads a byte string of exactly len(dst) bytes into dst.
func (r *reader) fixed(field string, dst []byte) {
	b, at := r.item(field, rlp.String)
	if r.failed() {
		return
	}
	if len(b) != len(dst) {
		r.fault(at, field, "%d bytes, expected %d", len(b), len(dst))
		return
	}
	copy(dst, b)
}

// optionalAddress reads 20 bytes, or returns nil for the empty string.
func (r *reader) optionalAddress(field string) *common.Address {
	b, at := r.item(field, rlp.String)
	switch {
	case r.failed() || len(b) == 0:
		return nil
	case len(b) != common.AddressLength:
		r.fault(at, field, "%d bytes, expected %d or none", len(b), common.AddressLength)
		return nil
	}
	a := common.BytesToAddress(b)
	return &a
}

// list reads a list and returns a reader of its items that shares the error of r. The caller must call end on it.
func (r *reader) list(field string) *reader {
	content, at := r.item(field, rlp.List)
	return &reader{rest: content, offset: at, err: r.err}
}

// end records an error if unread items remain.
func (r *reader) end(field string) {
	if r.more() {
		r.fault(r.offset, field, "%d bytes too many", len(r.rest))
	}
}
