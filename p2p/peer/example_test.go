package peer_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Open a peer for a wallet. To create the wallet, pass client.ConfigOn(p) to client.New.
func ExampleOpen() {
	chain, err := devchain.New(devchain.DefaultConfig())
	if err != nil {
		fmt.Println(err)
		return
	}
	defer chain.Close()
	file := testnet.NewFile(netfile.PaymentLane, time.Second)
	file.Committees = []netfile.Committee{{Epoch: 1, End: 1 << 40, Members: []netfile.Member{{Name: "dave", Key: netfile.Key{1}, Weight: 1, Sponsor: netfile.Address{1}}}}}
	p, err := peer.Open(context.Background(), peer.Config{
		File: file, Node: p2p.DefaultConfig(p2p.RoleClient), Dir: "data", FS: vfs.NewMem(),
		Dial: func(_ context.Context, o tempo.Options) (*tempo.Chain, error) { return chain.Dial(o), nil },
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer p.Close()
	enough := errors.New("enough")
	err = p.Follower.Run(context.Background(), func(u tempo.Update) error {
		fmt.Println("chain", p.Rules.ChainID(), "at block", u.Latest.Number)
		return enough
	})
	fmt.Println(err)
	// Output:
	// chain 31337 at block 0
	// enough
}
