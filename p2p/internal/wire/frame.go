package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/ethereum/go-ethereum/rlp"
	"github.com/libp2p/go-libp2p/core/network"
)

// frameHeader is the length of the length.
const HeaderSize = 4

// errFrame marks bytes that are no frame, or no message, of this protocol: the peer's
// fault.
var ErrMalformed = errors.New("malformed")

// writeFrame sends payload as one frame in one write.
func WriteFrame(w io.Writer, payload []byte, limit int) error {
	if len(payload) == 0 || len(payload) > limit {
		return fmt.Errorf("frame has %d bytes, must have 1 to %d", len(payload), limit)
	}
	frame := make([]byte, HeaderSize+len(payload))
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	copy(frame[HeaderSize:], payload)
	_, err := w.Write(frame)
	return err
}

// readFrame reads one frame of at most limit bytes. reserve is asked for the
// memory before it is used; memory grows with what has arrived, not with what was
// announced.
func ReadFrame(r io.Reader, limit int, reserve func(size int) error) ([]byte, error) {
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
	payload := make([]byte, 0, min(int(n), 4<<10))
	for len(payload) < int(n) {
		if len(payload) == cap(payload) {
			grown := make([]byte, len(payload), min(int(n), 4*cap(payload)))
			copy(grown, payload)
			payload = grown
		}
		m, err := r.Read(payload[len(payload):cap(payload)])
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

// encodeMessage returns the RLP of a message of this package. Such messages
// always encode.
func Encode(v any) []byte {
	b, err := rlp.EncodeToBytes(v)
	if err != nil {
		panic("p2p: cannot encode message as RLP: " + err.Error())
	}
	return b
}

// decodeMessage reads exactly one RLP value: minimal integers, exact lengths, nothing
// trailing, and no field less than the message has.
func Decode(what string, data []byte, v any) error {
	if err := rlp.DecodeBytes(data, v); err != nil {
		return fmt.Errorf("%w: %s is not canonical rlp: %w", ErrMalformed, what, err)
	}
	return nil
}

// splitList cuts an RLP list of at most limit values into them, before anything is
// allocated for more.
func SplitList(what string, list []byte, limit int) ([]rlp.RawValue, error) {
	content, rest, err := rlp.SplitList(list)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is not a list: %w", ErrMalformed, what, err)
	}
	if len(rest) != 0 {
		return nil, fmt.Errorf("%w: %s has trailing bytes", ErrMalformed, what)
	}
	var values []rlp.RawValue
	for len(content) > 0 {
		if len(values) == limit {
			return nil, fmt.Errorf("%w: %s has more than %d values", ErrMalformed, what, limit)
		}
		_, _, rest, err := rlp.Split(content)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrMalformed, what, err)
		}
		values = append(values, content[:len(content)-len(rest)])
		content = rest
	}
	return values, nil
}

// frameReader reads the frames of a stream that stays open.
type FrameReader struct {
	in       *bufio.Reader
	limit    int
	scope    network.StreamScope
	reserved int // for the largest frame so far
}

func NewFrameReader(stream network.Stream, limit int) *FrameReader {
	return &FrameReader{in: bufio.NewReader(stream), limit: limit, scope: stream.Scope()}
}

// next waits for a frame.
func (r *FrameReader) Next() ([]byte, error) {
	return ReadFrame(r.in, r.limit, func(size int) error {
		if size <= r.reserved {
			return nil
		}
		if err := r.scope.ReserveMemory(size-r.reserved, network.ReservationPriorityMedium); err != nil {
			return fmt.Errorf("%w: %w", ErrResourceLimit, err)
		}
		r.reserved = size
		return nil
	})
}
