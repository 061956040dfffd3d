package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/ethereum/go-ethereum/rlp"
	pool "github.com/libp2p/go-buffer-pool"
	"github.com/libp2p/go-libp2p/core/network"
)

// HeaderSize is the size of a frame's length prefix.
const HeaderSize = 4

// ErrMalformed means that a peer sent an invalid frame or message.
var ErrMalformed = errors.New("malformed")

// WriteFrame sends payload as one frame, in a single write.
func WriteFrame(w io.Writer, payload []byte, limit int) error {
	if len(payload) == 0 || len(payload) > limit {
		return fmt.Errorf("frame has %d bytes, must have 1 to %d", len(payload), limit)
	}
	frame := pool.Get(HeaderSize + len(payload))
	defer pool.Put(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	copy(frame[HeaderSize:], payload)
	_, err := w.Write(frame)
	return err
}

// ReadFrame reads one frame of at most limit bytes. It calls reserve with the announced size first, but allocates
// memory only as data arrives.
func ReadFrame(r io.Reader, limit int, reserve func(size int) error) ([]byte, error) {
	return readFrameInto(nil, r, limit, reserve)
}

// readFrameInto is like [ReadFrame], but reuses the memory of buffer.
func readFrameInto(buffer []byte, r io.Reader, limit int, reserve func(size int) error) ([]byte, error) {
	var header [HeaderSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(header[:])
	if n == 0 || uint64(n) > uint64(limit) {
		return nil, fmt.Errorf("%w: frame length is %d, must be 1 to %d", ErrMalformed, n, limit)
	}
	if err := reserve(int(n)); err != nil {
		return nil, err
	}
	payload := buffer[:0]
	for len(payload) < int(n) {
		if len(payload) == cap(payload) {
			payload = append(make([]byte, 0, nextCapacity(int(n), len(payload))), payload...)
		}
		m, err := r.Read(payload[len(payload):min(int(n), cap(payload))])
		payload = payload[:len(payload)+m]
		if err != nil && len(payload) < int(n) {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
	}
	return payload, nil
}

// nextCapacity returns the capacity for a frame of which only a part has arrived. It is at most 4 KiB or four times that part.
// Each capacity is a quarter of the next one, so all buffers together are only a third larger than the frame.
func nextCapacity(size, arrived int) int {
	for size > max(4<<10, 4*arrived) {
		size = (size + 3) / 4
	}
	return size
}

// Encode returns the RLP of a message. It panics if the message's type cannot be encoded.
func Encode(v any) []byte {
	b, err := rlp.EncodeToBytes(v)
	if err != nil {
		panic("p2p: cannot encode message as RLP: " + err.Error())
	}
	return b
}

// Decode decodes exactly one canonical RLP value. It rejects trailing bytes and missing fields. what names the message
// in errors.
func Decode(what string, data []byte, v any) error {
	if err := rlp.DecodeBytes(data, v); err != nil {
		return fmt.Errorf("%w: %s is not canonical rlp: %w", ErrMalformed, what, err)
	}
	return nil
}

// SplitList splits an RLP list into its values. It fails before allocating for more than limit values.
func SplitList(what string, list []byte, limit int) ([]rlp.RawValue, error) {
	content, rest, err := rlp.SplitList(list)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is not a list: %w", ErrMalformed, what, err)
	}
	if len(rest) != 0 {
		return nil, fmt.Errorf("%w: %s has trailing bytes", ErrMalformed, what)
	}
	count, err := rlp.CountValues(content)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrMalformed, what, err)
	}
	if count > limit {
		return nil, fmt.Errorf("%w: %s has more than %d values", ErrMalformed, what, limit)
	}
	values := slices.Grow([]rlp.RawValue(nil), count)
	for len(content) > 0 {
		_, _, rest, _ := rlp.Split(content) // CountValues has checked it
		values = append(values, content[:len(content)-len(rest)])
		content = rest
	}
	return values, nil
}

// FrameReader reads the frames of a stream that stays open.
type FrameReader struct {
	in       *bufio.Reader
	limit    int
	scope    network.StreamScope
	reserved int // bytes reserved for the largest frame so far
	frame    []byte
}

// NewFrameReader returns a reader for frames of at most limit bytes.
func NewFrameReader(stream network.Stream, limit int) *FrameReader {
	return &FrameReader{in: bufio.NewReader(stream), limit: limit, scope: stream.Scope()}
}

// Next blocks until it has read a frame, which is valid until the next call.
func (r *FrameReader) Next() (_ []byte, err error) {
	r.frame, err = readFrameInto(r.frame, r.in, r.limit, func(size int) error {
		if size <= r.reserved {
			return nil
		}
		if err := r.scope.ReserveMemory(size-r.reserved, network.ReservationPriorityMedium); err != nil {
			return fmt.Errorf("%w: %w", ErrResourceLimit, err)
		}
		r.reserved = size
		return nil
	})
	return r.frame, err
}
