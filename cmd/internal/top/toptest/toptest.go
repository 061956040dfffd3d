// Package toptest provides sample snapshots for tests of allegro top.
package toptest

import (
	"fmt"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// Micros returns a timestamp that is millis after a fixed time.
func Micros(millis int64) *string {
	return new(fmt.Sprint(1_800_000_000_000_000 + millis*1000))
}

var (
	Alice = common.HexToAddress("0x00000000000000000000000000000000000a11ce")
	Bob   = common.HexToAddress("0x0000000000000000000000000000000000000b0b")
)

// Payment returns a sample payment, with the votes and QC that its stage implies.
func Payment(n int, stage string) document.Payment {
	at := int64(n) * 1000
	p := document.Payment{
		Schema: document.PaymentSchema, TxID: fmt.Sprintf("0x%064x", 0xa0+n), From: Alice.Hex(), To: Bob.Hex(), Amount: "10000000",
		Symbol: new("pathUSD"), Decimals: new(uint8(6)), Seq: fmt.Sprint(n), Restart: "0", ValidBefore: "1800003600",
		Guarantee: "none", Why: "validators of more than two thirds of the weight have not voted for it yet",
		FirstSeenMicros: Micros(at), Threshold: 2, Total: 2,
	}
	if stage == "" {
		p.Waiting = []document.WaitingFor{{Validator: "dave", Problem: new("no vote yet")}, {Validator: "edgar", Code: new("EXPIRED"), Problem: new("too late to settle")}}
		return p
	}
	p.Stage, p.Weight = &stage, 1
	p.Votes = []document.Vote{{Validator: "dave", Weight: 1, SeenMicros: Micros(at + 4)}}
	if stage == "ACCEPTED" {
		p.Waiting = []document.WaitingFor{{Validator: "edgar", Problem: new("not reached: connection refused")}}
		return p
	}
	p.Weight, p.Signers = 2, []string{"dave", "edgar"}
	p.Votes = append(p.Votes, document.Vote{Validator: "edgar", Index: 1, Weight: 1, SeenMicros: Micros(at + 6)})
	p.CertifiedMicros, p.LatencyMicros, p.HeightAtQC = Micros(at+6), new(fmt.Sprint(6000+500*n)), new("41")
	p.Guarantee, p.Why = "conditional", "until a finalized block has it, another transaction of the payer, a receive policy or a freeze by the issuer can void it"
	if stage == "FINALIZED" {
		p.Guarantee, p.Why = "final", "a finalized block has executed it"
		p.LeadMicros, p.IncludedMicros, p.IncludedHeight = new(fmt.Sprint(4_100_000-n*100_000)), Micros(at+4100), new("42")
	}
	return p
}

// Snapshot returns the view of a client named carol in a network with two validators.
func Snapshot() *api.Snapshot {
	names := []document.PeerName{{PeerID: "12D3KooWDaveDaveDave1", Name: new("dave")}, {PeerID: "12D3KooWEdgarEdgar2", Name: new("edgar")}, {PeerID: "12D3KooWSomebodyElse3"}}
	s := &api.Snapshot{
		Schema: api.SnapshotSchema, Micros: *Micros(10_000), BlockTimeSeconds: 5,
		Self: api.Self{Name: "carol", Role: p2p.RoleClient, Running: &api.Running{
			Ready: document.Readiness{Mesh: true, Quorum: true, Weight: 2, Threshold: 2, Total: 2},
			Chain: api.Chain{Chain: document.Chain{Height: new("42"), HeadSeen: Micros(8_100)}},
		}},
		Peers: []document.Peer{
			{PeerID: names[2].PeerID, State: "ready", Role: new("aggregator"), Direction: new("inbound"), Transport: new("tcp")},
			{PeerID: names[0].PeerID, Name: names[0].Name, State: "ready", Role: new("validator"), Direction: new("outbound"), Transport: new("quic-v1"), LatencyMicros: new("412"), Score: 2000},
			{PeerID: names[1].PeerID, Name: names[1].Name, State: "absent", Score: -12.5, Problem: new("connection refused")},
		},
		Payments: []document.Payment{
			Payment(5, ""), Payment(4, "ACCEPTED"), Payment(3, "CERTIFIED"), Payment(2, "FINALIZED"), Payment(1, "FINALIZED"),
		},
		RefusedPayments: map[string]uint64{"EXPIRED": 2, "INSUFFICIENT_FUNDS": 5}, Dropped: map[string]uint64{"outbound": 3},
	}
	for _, kind := range []string{"tx", "cert", "head", "evidence"} {
		s.Topics = append(s.Topics, document.Topic{Name: "/allegro/2/0011aabb/" + kind, Kind: kind, Peers: names, Mesh: names[:2]})
	}
	return s
}
