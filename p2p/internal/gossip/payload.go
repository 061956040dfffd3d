package gossip

import (
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/rlp"
)

// A gossip message is the RLP list [value, reached, …]. reached is the number of validators that received the message
// directly from its publisher, including the publisher if it is one. A Head is followed by the duties that its
// validator cannot perform. Readers ignore further fields.

// maxPayload is the largest gossip message: the largest value plus the other fields.
const maxPayload = fastpay.MaxMessageSize + 1<<10

// EncodePayload returns the gossip message for a value, which must be an RLP list.
func EncodePayload[L ~string](value []byte, reached int, lacks ...L) []byte {
	w := rlp.NewEncoderBuffer(nil)
	list := w.List()
	_, _ = w.Write(value) // writing to a buffer cannot fail
	w.WriteUint64(uint64(reached))
	if len(lacks) > 0 {
		items := w.List()
		for _, l := range lacks {
			w.WriteString(string(l))
		}
		w.ListEnd(items)
	}
	w.ListEnd(list)
	data := w.ToBytes()
	_ = w.Flush() // returns the buffer to its pool
	return data
}

// SplitPayload splits a gossip message into its fields. It does not validate value or extra.
func SplitPayload(data []byte) (value []byte, reached uint64, extra []byte, err error) {
	if len(data) > maxPayload {
		return nil, 0, nil, fmt.Errorf("%w: message has %d bytes, must have at most %d", fastpay.InvalidFormat, len(data), maxPayload)
	}
	fields, rest, err := rlp.SplitList(data)
	if err == nil && len(rest) > 0 {
		err = rlp.ErrMoreThanOneValue
	}
	if err != nil {
		return nil, 0, nil, fmt.Errorf("%w: message is not a list: %w", fastpay.InvalidFormat, err)
	}
	if _, _, rest, err = rlp.Split(fields); err != nil {
		return nil, 0, nil, fmt.Errorf("%w: message has no value: %w", fastpay.InvalidFormat, err)
	}
	value = fields[:len(fields)-len(rest)]
	if reached, extra, err = rlp.SplitUint64(rest); err != nil {
		return nil, 0, nil, fmt.Errorf("%w: message has no count of reached validators: %w", fastpay.InvalidFormat, err)
	}
	return value, reached, extra, nil
}
