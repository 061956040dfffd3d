package succession_test

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/succession"
	"github.com/allegro-p2p/allegro/testnet"
)

// A peer sends its book's request to other peers, and passes their responses to the book.
func ExampleBook() {
	file := testnet.NewFile(netfile.PaymentLane, time.Second)
	file.Committees = []netfile.Committee{{Epoch: 1, End: 1 << 40, Members: []netfile.Member{{Name: "dave", Key: netfile.Key{1}, Weight: 1, Sponsor: netfile.Address{1}}}}}
	rules, err := file.Rules()
	if err != nil {
		fmt.Println(err)
		return
	}
	save := func(*fastpay.Succession) error { return nil } // persists the succession before it takes effect
	mine, theirs := succession.New(file.Following(rules), rules, save), succession.New(file.Following(rules), rules, save)
	question := mine.Request()
	fmt.Println(mine.Take(question, theirs.Successors(question), nil))
	fmt.Println("epoch", mine.Last().Epoch(), "is the newest")
	// Output:
	// <nil>
	// epoch 1 is the newest
}
