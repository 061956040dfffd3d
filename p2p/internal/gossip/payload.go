package gossip

import (
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/rlp"
)

// A gossip message is the list [value, reached, …]: a verified value's bytes, and how many
// members of the committee have the message from its publisher, who is one of them if it is
// a member. Beside a Head stands what its member lacks. Who reads it passes over what stands
// behind what it knows.

// maxPayload is the largest gossip message: the largest value, and room for what stands
// beside it.
const maxPayload = fastpay.MaxMessageSize + 1<<10

// encodePayload puts a value, which is a list, into a gossip message.
func EncodePayload[L ~string](value []byte, reached int, lacks ...L) []byte {
	w := rlp.NewEncoderBuffer(nil)
	list := w.List()
	_, _ = w.Write(value) // a buffer takes everything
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
	_ = w.Flush() // gives the buffer back
	return data
}

// splitPayload returns the parts of a gossip message. The value has not been looked at, nor
// what stands behind the number.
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
