package tx76

import (
	"fmt"

	"github.com/ethereum/go-ethereum/rlp"
)

// Positions of two fields in the RLP list of a transaction.
const (
	fieldFeeToken = 10
	fieldFeePayer = 11
)

// HalfSigned converts the form in which viem hands a signed transaction to a sponsor into the half-signed form, which
// [Decode] accepts. viem's form has type 0x78 and the sender's address in place of the sponsor's signature. HalfSigned
// returns any other type unchanged. The error wraps ErrMalformed.
func HalfSigned(wire []byte) ([]byte, error) {
	if len(wire) == 0 || wire[0] != sponsorMagic {
		return wire, nil
	}
	var fields []rlp.RawValue
	if err := rlp.DecodeBytes(wire[1:], &fields); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if len(fields) <= fieldFeePayer {
		return nil, fmt.Errorf("%w: %d fields are too few", ErrMalformed, len(fields))
	}
	// The sender's signature covers neither field.
	fields[fieldFeeToken], fields[fieldFeePayer] = rlp.EmptyString, sponsorPlaceholder
	list, err := rlp.EncodeToBytes(fields)
	return append([]byte{Type}, list...), err
}
