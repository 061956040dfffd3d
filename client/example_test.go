package client_test

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// Alice pays Bob. Each waits for the QC at their own peer, and Bob verifies it again using only the committee. This
// network runs inside the process; docs/examples/wallet is a standalone program for an external one.
func ExampleClient_Pay() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.Aggregators, cfg.BlockTime, cfg.Dir = 0, time.Second, "example"
	disks := make(map[string]vfs.FS)
	cfg.FS = func(name string) vfs.FS {
		if disks[name] == nil {
			disks[name] = vfs.NewMem()
		}
		return disks[name]
	}
	network, err := testnet.Start(ctx, cfg)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer network.Close()
	if err := network.WaitReady(ctx); err != nil {
		fmt.Println(err)
		return
	}
	alice, bob := network.Peer("alice").Client, network.Peer("bob").Client

	id, err := alice.Pay(ctx, client.Order{
		To: bob.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(10 * testnet.Dollar), Parents: client.Parents{Auto: true}, Note: "invoice 7",
	})
	if err != nil {
		fmt.Println(err) // nothing was signed
		return
	}
	for _, wallet := range []*client.Client{alice, bob} {
		stage, err := wallet.Wait(ctx, id, fastpay.StageCertified)
		if err != nil || stage.Rank() < fastpay.StageCertified.Rank() {
			fmt.Println("not certified:", stage, err)
			return
		}
	}
	qc, err := bob.QC(id)
	if err != nil {
		fmt.Println(err)
		return
	}
	amount := qc.Tx().Amount()
	fmt.Println("Bob holds a QC of weight", qc.Weight(), "for", amount.Dec(), "units")

	// Bob spends the money at once, by citing Alice's payment.
	next, err := bob.Pay(ctx, client.Order{
		To: network.Peer("carol").Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(12 * testnet.Dollar), Parents: client.Parents{Auto: true},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	stage, err := bob.Wait(ctx, next, fastpay.StageFinalized)
	fmt.Println("Bob's payment:", stage, err)
	// Output:
	// Bob holds a QC of weight 2 for 10000000 units
	// Bob's payment: FINALIZED <nil>
}

// An exchange creates an account for each customer who signs up. The message about a deposit names the account that
// received it.
func ExampleClient_AddAccounts() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	type deposit struct{ account, units string }
	deposits := make(chan deposit, 2)
	cfg := testnet.DefaultConfig()
	cfg.Aggregators, cfg.BlockTime, cfg.Dir = 0, time.Second, "exchange"
	disks := make(map[string]vfs.FS)
	cfg.FS = func(name string) vfs.FS {
		if disks[name] == nil {
			disks[name] = vfs.NewMem()
		}
		return disks[name]
	}
	cfg.EditClient = func(name string, c *client.Config) {
		if name != "bob" { // Bob runs the exchange
			return
		}
		c.Policy = acceptance.Policy{{At: fastpay.StageCertified}}
		c.Deliverer = orders.DelivererFunc(func(_ context.Context, _ fastpay.ID, m orders.Message) error {
			var d orders.Document
			if err := json.Unmarshal(m.Body, &d); err != nil {
				return err // the message is delivered again later
			}
			if d.Kind == orders.KindAccepted {
				deposits <- deposit{d.Payee, d.Amount}
			}
			return nil
		})
	}
	network, err := testnet.Start(ctx, cfg)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer network.Close()
	if err := network.WaitReady(ctx); err != nil {
		fmt.Println(err)
		return
	}
	exchange, alice := network.Peer("bob").Client, network.Peer("alice").Client

	customers := make(map[string]string) // by account
	for i, name := range []string{"Kim", "Lou"} {
		key, err := crypto.GenerateKey() // store this key, and pass it in Config.Accounts at the next start
		if err != nil {
			fmt.Println(err)
			return
		}
		if err := exchange.AddAccounts(key); err != nil {
			fmt.Println(err)
			return
		}
		account := crypto.PubkeyToAddress(key.PublicKey)
		customers[account.Hex()] = name
		if _, err := alice.Pay(ctx, client.Order{
			To: account, Asset: testnet.Asset, Amount: *uint256.NewInt(uint64(1+i) * testnet.Dollar), Parents: client.Parents{Auto: true},
		}); err != nil {
			fmt.Println(err)
			return
		}
		select {
		case d := <-deposits:
			fmt.Println(customers[d.account], "has deposited", d.units, "units")
		case <-ctx.Done():
			fmt.Println(ctx.Err())
		}
	}
	// Output:
	// Kim has deposited 1000000 units
	// Lou has deposited 2000000 units
}
