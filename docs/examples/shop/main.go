// Command shop is an example that requests 2.50 with INVOICE as the note, and hands over a coffee once the payment is
// CERTIFIED. It runs until it is interrupted, and resumes if it is restarted after a crash. Create HOME with `allegro
// init --role client`.
//
//	shop HOME INVOICE
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: shop HOME INVOICE")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	asset := fastpay.Asset{}
	shop, err := client.Open(ctx, os.Args[1], func(cfg *client.Config) {
		// Up to 5.00, a QC is enough if 30 seconds remain to settle. Larger payments wait for a block.
		asset = cfg.Rules.Assets()[0]
		cfg.Policy = acceptance.Policy{{Asset: asset.Address, UpTo: uint256.NewInt(5_000_000), At: fastpay.StageCertified, MinMargin: 30 * time.Second}}
		// Returning nil acknowledges a message. After an error or a crash it is delivered again.
		cfg.Deliverer = orders.DelivererFunc(func(_ context.Context, id fastpay.ID, m orders.Message) error {
			var d orders.Document
			if err := json.Unmarshal(m.Body, &d); err != nil || d.Request == nil {
				return err // nil if the payment matches no request
			} // If it is accepted, and exact or over, hand over the coffee.
			_, err := fmt.Printf("%s %s %s %q\n", m.Kind, id, d.Request.Verdict, d.Request.Note)
			return err
		})
	})
	if err != nil {
		log.Fatal("shop: ", err)
	}
	request := shop.NewRequest(asset.Address, *uint256.NewInt(2_500_000), os.Args[2], 0)
	if err = shop.Requests().Add(request, time.Now()); err == nil || errors.Is(err, client.ErrNoteTaken) {
		fmt.Println(request.String())
		err = shop.Run(ctx)
	}
	if err != nil {
		log.Fatal("shop: ", err)
	}
}
