package courier_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/courier"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// network stands in for a [p2p.Node] that is connected to the validators that voted for a payment.
type network struct {
	replica.Network
	qc *fastpay.QC
}

// Peers uses each validator's position among the votes as its peer id.
func (n network) Peers() []p2p.PeerInfo {
	var peers []p2p.PeerInfo
	for i, vote := range n.qc.Certificates() {
		peers = append(peers, p2p.PeerInfo{ID: p2p.PeerID(fmt.Sprint(i)), State: p2p.PeerReady, Member: n.qc.Committee().Key(vote.Signer())})
	}
	return peers
}

func (n network) Submit(_ context.Context, peer p2p.PeerID, payments []fastpay.Payment) ([]p2p.SubmitResult, error) {
	var i int
	if _, err := fmt.Sscan(string(peer), &i); err != nil {
		return nil, err
	}
	return []p2p.SubmitResult{{ID: payments[0].Tx.ID(), Certificate: n.qc.Certificates()[i]}}, nil
}

// A payment is submitted to all connected validators, and their votes form its QC.
func ExampleCourier_Once() {
	file, err := netfile.Load("../netfile/testdata/network.toml")
	if err != nil {
		fmt.Println(err)
		return
	}
	rules, err := file.Rules()
	if err != nil {
		fmt.Println(err)
		return
	}
	data, err := os.ReadFile("../netfile/testdata/qc.json")
	if err != nil {
		fmt.Println(err)
		return
	}
	qc, err := rules.ParseQCFile(data)
	if err != nil {
		fmt.Println(err)
		return
	}
	evidence, err := replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Now: time.Now})
	if err != nil {
		fmt.Println(err)
		return
	}

	payment := fastpay.Payment{Tx: qc.Tx()}
	if err := evidence.AddPayment(payment); err != nil {
		fmt.Println(err)
		return
	}
	c := courier.New(courier.Config{Replica: evidence, Now: time.Now})
	c.Once(context.Background(), network{qc: qc}, payment)
	record, _ := evidence.Record(payment.Tx.ID())
	fmt.Println(record.Stage)
	// Output: CERTIFIED
}
