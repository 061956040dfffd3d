package vault

import (
	"context"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/ethereum/go-ethereum/common"
)

// settledPayment is the JSON form of a [vault.Result].
type settledPayment struct {
	TxID   string       `json:"tx_id"`
	Result vault.Status `json:"result"`
	TxHash *string      `json:"chain_tx_hash"`    // null if it is unsettled
	Reason string       `json:"reason,omitempty"` // why it is unsettled
}

func (p settledPayment) String() string {
	switch p.Result {
	case vault.Settled:
		return fmt.Sprintf("payment %s is settled in transaction %s", p.TxID, *p.TxHash)
	case vault.AlreadySettled:
		return fmt.Sprintf("payment %s was already settled in transaction %s", p.TxID, *p.TxHash)
	}
	return fmt.Sprintf("payment %s is not settled: %s", p.TxID, p.Reason)
}

func settleVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if !cmd.Args().Present() {
		return cli.Usagef("vault settle requires at least one FILE from allegro qc get")
	}
	return withVault(ctx, cmd, nil, func(v *vaultClient) error {
		var qcs []*fastpay.QC
		for _, path := range cmd.Args().Slice() {
			data, name, err := cli.ReadQC(cmd, path)
			if err != nil {
				return err
			}
			qc, err := cli.VerifyQC(v.rules, data, name)
			if err != nil {
				return err
			}
			qcs = append(qcs, qc)
		}
		own := v.homeQCs()
		defer own.close()
		if cmd.IsSet("out") {
			request, err := v.PrepareSettlement(ctx, qcs, own.get)
			if err != nil {
				return err
			}
			if request != nil {
				return v.writeRequest(request, v.document(v.owner, common.Hash{}), "", asJSON)
			}
		}
		s, err := v.Settle(ctx, qcs, own.get)
		return v.printSettlement(s, err, asJSON)
	})
}

// printSettlement prints s, which may be nil, and returns the command's error. stopped is the error that was returned
// with s.
func (v *vaultClient) printSettlement(s *vault.Settlement, stopped error, asJSON bool) error {
	if s == nil {
		return stopped
	}
	var last common.Hash
	if n := len(s.Transactions); n > 0 {
		last = s.Transactions[n-1]
	}
	doc := v.document(v.owner, last)
	var lines []string
	for _, r := range s.Payments {
		p := settledPayment{TxID: r.ID.String(), Result: r.Status, TxHash: format.OptionalHash(r.TxHash), Reason: r.Reason}
		doc.Payments, lines = append(doc.Payments, p), append(lines, p.String())
		if stopped == nil && r.Wanted && r.Status == vault.Unsettled {
			stopped = cli.Fail(cli.ExitRejected, "%s", p)
		}
	}
	if err := cli.Result(v.cmd, asJSON, doc, "%s", strings.Join(lines, "\n")); err != nil {
		return err
	}
	return stopped
}
