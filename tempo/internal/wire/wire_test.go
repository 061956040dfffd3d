package wire

import (
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/go-faster/jx"
)

func TestHex(t *testing.T) {
	var got [2]byte
	if err := Hex(jx.DecodeStr(` "0x0aFf" `), got[:]); err != nil || got != [2]byte{0x0a, 0xff} {
		t.Errorf("read %x: %v", got, err)
	}
}

func TestMalformedValues(t *testing.T) {
	zeros := strings.Repeat("0", 64)
	for _, text := range []string{
		`"0x` + zeros[1:] + `"`, `"0x` + zeros + `00"`, `"0x` + zeros[1:] + `g"`, `"1x` + zeros + `"`, `null`, `"0x` + zeros,
	} {
		if Hex(jx.DecodeStr(text), make([]byte, common.HashLength)) == nil {
			t.Errorf("%s was accepted as a hash", text)
		}
	}
	for _, text := range []string{`"0x"`, `"0x01"`, `"0x10000000000000000"`, `"0xz"`, `"0x+1"`, `"0x1_0"`, `"16"`, `16`, ``} {
		if Quantity(jx.DecodeStr(text), new(uint64)) == nil {
			t.Errorf("%s was accepted as a quantity", text)
		}
	}
}

func TestAppend(t *testing.T) {
	data := []byte{0, 0x1f, 0xff}
	if got, want := string(AppendHex(nil, data)), `"`+hexutil.Encode(data)+`"`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for _, x := range []uint64{0, 16, 1<<64 - 1} {
		text := AppendQuantity(nil, x)
		var read uint64
		if err := Quantity(jx.DecodeBytes(text), &read); err != nil || read != x || string(text) != `"`+hexutil.EncodeUint64(x)+`"` {
			t.Errorf("%d is written as %s and read as %d: %v", x, text, read, err)
		}
	}
}
