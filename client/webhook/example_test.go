package webhook_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// shop is a receiver that trusts only its network file, so even an attacker with its secret cannot invent a payment.
// docs/examples/receiver is the complete program.
type shop struct {
	verifier *webhook.Verifier
	rules    *fastpay.Rules
	payee    common.Address
}

// ServeHTTP responds with 2xx only after it has processed a message. The peer retries all others.
func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, webhook.MaxBody))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	message, err := s.verifier.Verify(r.Header, body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnauthorized)
		return
	}
	qc, err := webhook.Prove(s.rules, s.payee, message)
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		return
	}
	amount := qc.Tx().Amount()
	fmt.Println(message.Kind, amount.Dec(), "units, proved by weight", qc.Weight())
}

// A peer delivers an accepted payment to a shop, and then the same payment with a forged amount.
func ExampleVerifier_Verify() {
	network, err := netfile.Load("../../p2p/netfile/testdata/network.toml")
	if err != nil {
		fmt.Println(err)
		return
	}
	rules, err := network.Rules()
	if err != nil {
		fmt.Println(err)
		return
	}
	secret, err := webhook.ParseSecret("whsec_BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc=") // shared by peer and shop
	if err != nil {
		fmt.Println(err)
		return
	}
	verifier, err := webhook.NewVerifier(time.Now, secret)
	if err != nil {
		fmt.Println(err)
		return
	}
	file, err := os.ReadFile("../../p2p/netfile/testdata/qc.json")
	if err != nil {
		fmt.Println(err)
		return
	}
	qc, err := rules.ParseQCFile(file)
	if err != nil {
		fmt.Println(err)
		return
	}
	server := httptest.NewServer(&shop{verifier, rules, qc.Tx().Recipient()})
	defer server.Close()

	peer, err := webhook.New(webhook.Config{URL: server.URL, Secret: secret, Now: time.Now})
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, amount := range []string{"10000000", "99000000"} {
		message, err := messageOf(qc, amount)
		if err != nil {
			fmt.Println(err)
			return
		}
		err = peer.Deliver(context.Background(), qc.Tx().ID(), message)
		fmt.Println(amount, "delivered:", err == nil)
	}
	// Output:
	// accepted 10000000 units, proved by weight 2
	// 10000000 delivered: true
	// 99000000 delivered: false
}

// messageOf returns the message for a QC's payment, with the given amount.
func messageOf(qc *fastpay.QC, amount string) (m orders.Message, err error) {
	id, env, file := qc.Tx().ID(), qc.Tx().Envelope(), qc.File()
	m.Kind = orders.KindAccepted
	m.Body, err = json.Marshal(orders.Document{
		Schema: orders.Schema, MessageID: orders.MessageID(id, m.Kind), Kind: m.Kind, TxID: id.Hex(),
		Payer: env.Sender.Hex(), Payee: env.Recipient.Hex(), Asset: env.Asset.Hex(), Amount: amount, Note: env.Note.Hex(),
		Stage: fastpay.StageCertified, QC: &file,
	})
	return m, err
}
