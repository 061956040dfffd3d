// Command receiver is an example of a shop's webhook receiver. It trusts only the network file and, for ordinary
// transfers, the node given by -chain.
//
//	receiver -network network.toml -secret webhook.secret -payee 0x… -orders orders.log -listen 127.0.0.1:8080
//
// docs/shop.md explains it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

func main() { log.Fatal("receiver: ", run(os.Args[1:], os.Stdout)) }

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("receiver", flag.ContinueOnError)
	networkPath := flags.String("network", "network.toml", "network `FILE` from a trusted source")
	secretPath := flags.String("secret", "webhook.secret", "`FILE` with the secret that the peer signs with")
	payee := flags.String("payee", "", "`ADDRESS` of the shop")
	ordersPath := flags.String("orders", "orders.log", "`FILE` in which received messages are recorded")
	address := flags.String("listen", "127.0.0.1:8080", "`ADDRESS` to listen on; use a reverse proxy for TLS")
	node := flags.String("chain", "", "`URL` of a chain node; without one, ordinary transfers are refused")
	if err := flags.Parse(args); err != nil {
		return err
	}
	network, err := netfile.Load(*networkPath)
	if err != nil {
		return err
	}
	rules, err := network.Rules()
	if err != nil {
		return err
	}
	secret, err := webhook.LoadSecret(*secretPath)
	if err != nil {
		return err
	}
	verifier, err := webhook.NewVerifier(time.Now, secret)
	if err != nil {
		return err
	}
	if !common.IsHexAddress(*payee) {
		return fmt.Errorf("payee %q is not an address: expected 0x and 40 hex digits", *payee)
	}
	received, err := openLog(*ordersPath)
	if err != nil {
		return err
	}
	var chain *tempo.Chain
	if *node != "" {
		if chain, err = tempo.Dial(context.Background(), *node, tempo.Options{Vault: rules.Committees()[0].Vault()}); err != nil {
			return err
		}
		defer chain.Close()
	}
	listener, err := net.Listen("tcp", *address)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "listening at http://%s\n", listener.Addr())
	server := &http.Server{ReadTimeout: webhook.Timeout, Handler: &shop{verifier, rules, chain, common.HexToAddress(*payee), received, out}}
	return server.Serve(listener)
}

// shop verifies and records order messages.
type shop struct {
	verifier *webhook.Verifier
	rules    *fastpay.Rules
	chain    *tempo.Chain // nil without -chain
	payee    common.Address
	log      *orderLog
	out      io.Writer
}

// ServeHTTP handles one message. A 2xx response acknowledges it.
func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, webhook.MaxBody))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	d, err := s.verifier.Verify(r.Header, body)
	if err == nil {
		err = s.prove(r.Context(), d)
	}
	switch {
	case errors.Is(err, webhook.ErrSignature), errors.Is(err, webhook.ErrTimestamp):
		http.Error(w, err.Error(), http.StatusUnauthorized)
	case err != nil:
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
	case s.log.record(d):
		// If it is accepted, and exact or over, hand over the goods.
		fmt.Fprintln(s.out, d.Kind, d.TxID, d.Amount, verdictOf(d))
	}
}
