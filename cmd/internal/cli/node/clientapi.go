package node

import (
	"cmp"
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

// defaultAPIAddress is where a client's HTTP API is switched on unless somebody says otherwise.
const defaultAPIAddress = "127.0.0.1:7480"

func clientAPICommand() *cli.Command {
	return &cli.Command{
		Name:  "api",
		Usage: "switch on the wallet's HTTP API and print its tokens",
		Description: "The invoice token makes and reads invoices. The pay token also reads orders, and pays and refunds up to the\n" +
			"daily limit, which is 0 until it is set. Tokens and settings that exist stay, so the command can be repeated.\n" +
			"A peer that runs takes up a change when it is started again. An empty api.listen switches the API off.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "listen", Usage: "serve it on `HOST:PORT`", DefaultText: "api.listen, or " + defaultAPIAddress},
			&cli.StringFlag{Name: "daily-limit", Usage: "pay and refund at most `AMOUNT` of each asset in any 24 hours"},
		),
		Action: cli.WithOutput(switchOnAPI),
	}
}

// clientAPIDocument is how a client's HTTP API is set up.
type clientAPIDocument struct {
	Schema       string `json:"schema"`
	Listen       string `json:"listen"`
	DailyLimit   string `json:"daily_limit"` // as the config has it
	InvoiceToken string `json:"invoice_token"`
	PayToken     string `json:"pay_token"`
}

func switchOnAPI(_ context.Context, cmd *cli.Command, asJSON bool) error {
	if err := cli.NoArgs(cmd); err != nil {
		return err
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	want := *h.Config()
	want.API.Listen = cmp.Or(cmd.String("listen"), want.API.Listen, defaultAPIAddress)
	if cmd.IsSet("daily-limit") {
		want.API.DailyLimit = cmd.String("daily-limit")
	}
	if err := cmp.Or(want.CheckUse("api.listen"), want.Validate()); err != nil {
		return cli.HomeError(err)
	}
	if err := h.MakeTokens(); err != nil {
		return cli.HomeError(err)
	}
	tokens, err := h.Tokens()
	if err != nil {
		return cli.HomeError(err)
	}
	for _, s := range []home.Setting{{Key: "api.daily_limit", Value: want.API.DailyLimit}, {Key: "api.listen", Value: want.API.Listen}} {
		if cli.SettingOf(h, s.Key).Value == s.Value {
			continue
		}
		if _, err := h.Set(s.Key, s.Value); err != nil {
			return cli.HomeError(err)
		}
		cli.NoteIfNotInEffect(cmd, h, s.Key)
	}
	doc := clientAPIDocument{"allegro.client_api/v1", want.API.Listen, want.API.DailyLimit, tokens.Invoice, tokens.Pay}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	invoice, pay := h.TokenPaths()
	_, err = fmt.Fprintf(cmd.Root().Writer, "listen         %s\ndaily limit    %s\ninvoice token  %s  in %s\npay token      %s  in %s\n",
		format.Printable(doc.Listen), format.Printable(doc.DailyLimit), doc.InvoiceToken, invoice, doc.PayToken, pay)
	return err
}

// makeTokens gives a home the tokens without which its API does not start.
func makeTokens(cmd *cli.Command, h *home.Home) {
	if err := h.MakeTokens(); err != nil {
		cli.Note(cmd, "the peer cannot run without the tokens of its API: %v", err)
		return
	}
	cli.Note(cmd, "the API asks for tokens, which this shows: allegro client api%s", cli.HomeArg(h.Dir()))
}
