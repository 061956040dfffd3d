package notekeeper_test

import (
	"context"
	"fmt"
	"log"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/notekeeper"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
)

// A keeper rejects a key that its account has not signed.
func Example() {
	store, err := replica.OpenStore("/data", vfs.NewMem())
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()
	keeper := notekeeper.New(1337, nil, store, nil) // keys need no payments

	unsigned := p2p.NoteKey{Account: common.HexToAddress("0xb0b"), Key: [32]byte{9}}
	_, err = keeper.Answer(context.Background(), &p2p.NotesRequest{Keys: []p2p.NoteKey{unsigned}})
	fmt.Println(err)
	// Output: invalid signature on a note or a note key
}
