// Package wire splits the responses of Ethereum's JSON-RPC, and reads and writes their hex values without allocating. Logs
// make up most of a busy chain's traffic, and encoding/json takes about eight times as long to process them.
package wire

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strconv"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/go-faster/jx"
)

var errLength = errors.New("hex string has the wrong length")

// AppendHex appends data as a JSON string of 0x and hex digits.
func AppendHex(text, data []byte) []byte {
	text = append(text, `"0x`...)
	return append(hex.AppendEncode(text, data), '"')
}

// AppendQuantity appends x as a JSON string of 0x and hex digits without leading zeros.
func AppendQuantity(text []byte, x uint64) []byte {
	text = append(text, `"0x`...)
	return append(strconv.AppendUint(text, x, 16), '"')
}

// AppendArray appends a JSON array, or null if elements is nil.
func AppendArray[T any](text []byte, elements []T, appendElement func([]byte, T) []byte) []byte {
	if elements == nil {
		return append(text, "null"...)
	}
	text = append(text, '[')
	for i, e := range elements {
		if i > 0 {
			text = append(text, ',')
		}
		text = appendElement(text, e)
	}
	return append(text, ']')
}

// Digits reads a string that starts with 0x, and returns the rest. The result may alias the decoder's input.
func Digits(d *jx.Decoder) ([]byte, error) {
	text, err := d.StrBytes()
	if err != nil {
		return nil, err
	}
	digits, ok := bytes.CutPrefix(text, []byte("0x"))
	if !ok {
		return nil, hexutil.ErrMissingPrefix
	}
	return digits, nil
}

// Hex reads a hex string of exactly len(into) bytes.
func Hex(d *jx.Decoder, into []byte) error {
	digits, err := Digits(d)
	if err != nil {
		return err
	}
	if len(digits) != 2*len(into) {
		return errLength
	}
	_, err = hex.Decode(into, digits)
	return err
}

// Quantity reads a hex string without leading zeros as an integer.
func Quantity[T uint | uint64](d *jx.Decoder, into *T) error {
	digits, err := Digits(d)
	if err != nil {
		return err
	}
	if len(digits) > 1 && digits[0] == '0' {
		return hexutil.ErrLeadingZero
	}
	x, err := strconv.ParseUint(string(digits), 16, 64)
	*into = T(x)
	return err
}
