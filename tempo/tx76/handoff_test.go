package tx76_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// viemHandoff is what viem 2.57.20 returns for a transaction with feePayer: true, signed with the private key 7.
const viemHandoff = "0x78f881827a698001830186a0d8d79420c00000000000000000000000000000000000008001c0070180808094d41c057fd1c78805aac12b0a94a405c0461a6fbbc0b841f8579c943ea8c7c46d069da94ae642a3238f2eb49a683b107ab6bd729255a63e5fdbd01ea230aa86702571c8e640e448545af391443555cd324d27f3e3314a091b"

func TestHandoffOfViem(t *testing.T) {
	wire, err := tx76.HalfSigned(common.FromHex(viemHandoff))
	if err != nil {
		t.Fatal(err)
	}
	tx, err := tx76.Decode(wire)
	if err != nil {
		t.Fatal(err)
	}
	if sender, _, err := tx.Sender(); err != nil || !tx.Sponsored || sender != common.HexToAddress("0xd41c057fd1c78805AAC12B0A94a405c0461A6FBb") {
		t.Errorf("sender %s, sponsored %t, error %v", sender, tx.Sponsored, err)
	}
	if again, err := tx76.HalfSigned(wire); err != nil || !bytes.Equal(again, wire) {
		t.Errorf("type 0x76 became %x, error %v", again, err)
	}
	for _, malformed := range []string{"0x78", "0x78c0", "0x7880", viemHandoff + "00", viemHandoff[:100]} {
		if _, err := tx76.HalfSigned(common.FromHex(malformed)); !errors.Is(err, tx76.ErrMalformed) {
			t.Errorf("%s: error %v, want ErrMalformed", malformed, err)
		}
	}
}
