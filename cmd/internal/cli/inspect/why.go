package inspect

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

func WhyCommand() *cli.Command {
	return &cli.Command{
		Name:      "why",
		Usage:     "explain a payment's stage and suggest the next step",
		ArgsUsage: "TXID",
		Description: "Shows which validators have voted and the last response of each, follows the payment's dependencies to\n" +
			"the root cause, and ends with the reason and the next step. An uncertified payment is resubmitted to get\n" +
			"fresh responses; it is already signed, so it cannot be paid twice. An unknown payment is requested from\n" +
			"other peers.\n\n" +
			"If no reachable peer has the payment, the command lists the peers that it asked and could not ask, and\n" +
			"exits with code 2. An unreachable peer may still have it.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithSession(explain),
	}
}

// WhyDocument is the JSON output of why: the peer's evidence, plus the conclusion as text.
type WhyDocument struct {
	document.Why
	Because string  `json:"because"`
	Next    string  `json:"next"`
	Command *string `json:"command"` // suggested next command, or null
}

func explain(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	id, err := cli.OneArg(cmd, "TXID")
	if err != nil {
		return err
	}
	var doc WhyDocument
	if err := s.Get(ctx, api.RouteWhy, id, nil, &doc.Why); err != nil {
		return err
	}
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	found := why.Adviser{Name: p.Name, Home: cli.HomeArg(s.Home.Dir()), Account: common.Address(s.Home.Config().Client.Account)}.On(&doc.Why)
	doc.Because, doc.Next, doc.Command = found.Because, found.Next, document.OrNull(found.Command)
	if asJSON {
		err = cli.WriteJSON(cmd.Root().Writer, &doc)
	} else {
		err = PrintWhy(p, &doc)
	}
	if err == nil && doc.Steps[0].Payment == nil {
		return cli.Usagef("payment %s is not known: %s", id, found.Because)
	}
	return err
}
