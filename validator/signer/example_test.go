package signer_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator/signer"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
)

// A guard refuses a second payment for a slot.
func ExampleGuard() {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	committee, err := fastpay.NewCommittee(1337, 1, 0, 1<<40, fastpay.PaymentLane, []fastpay.Member{{Key: [32]byte(key[32:]), Weight: 1}})
	if err != nil {
		log.Fatal(err)
	}
	store, err := replica.OpenStore("record", vfs.NewMem())
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()
	if err := signer.Init(key, store); err != nil {
		log.Fatal(err)
	}
	guard, err := signer.NewGuard(key, store, time.Now)
	if err != nil {
		log.Fatal(err)
	}
	for _, payee := range []common.Address{{1}, {2}} {
		_, err := guard.SignPayments(context.Background(), committee, []fastpay.Envelope{{CommitteeID: committee.ID(), Recipient: payee}})
		fmt.Println("refused:", errors.Is(err, signer.ErrRefused))
	}
	// Output:
	// refused: false
	// refused: true
}
