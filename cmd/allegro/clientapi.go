package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/urfave/cli/v3"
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
		Flags: homeFlags(
			&cli.StringFlag{Name: "listen", Usage: "serve it on `HOST:PORT`", DefaultText: "api.listen, or " + defaultAPIAddress},
			&cli.StringFlag{Name: "daily-limit", Usage: "pay and refund at most `AMOUNT` of each asset in any 24 hours"},
		),
		Action: withOutput(switchOnAPI),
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
	if err := takesNothing(cmd); err != nil {
		return err
	}
	h, err := openHome(cmd)
	if err != nil {
		return err
	}
	want := *h.Config()
	want.API.Listen = cmp.Or(cmd.String("listen"), want.API.Listen, defaultAPIAddress)
	if cmd.IsSet("daily-limit") {
		want.API.DailyLimit = cmd.String("daily-limit")
	}
	if err := cmp.Or(want.CheckUse("api.listen"), want.Validate()); err != nil {
		return homeError(err)
	}
	if err := h.MakeTokens(); err != nil {
		return homeError(err)
	}
	tokens, err := h.Tokens()
	if err != nil {
		return homeError(err)
	}
	for _, s := range []home.Setting{{Key: "api.daily_limit", Value: want.API.DailyLimit}, {Key: "api.listen", Value: want.API.Listen}} {
		if settingOf(h, s.Key).Value == s.Value {
			continue
		}
		if _, err := h.Set(s.Key, s.Value); err != nil {
			return homeError(err)
		}
		noteWhenInForce(cmd, h, s.Key)
	}
	doc := clientAPIDocument{"allegro.client_api/v1", want.API.Listen, want.API.DailyLimit, tokens.Invoice, tokens.Pay}
	if asJSON {
		return writeJSON(cmd.Root().Writer, doc)
	}
	invoice, pay := h.TokenPaths()
	_, err = fmt.Fprintf(cmd.Root().Writer, "listen         %s\ndaily limit    %s\ninvoice token  %s  in %s\npay token      %s  in %s\n",
		printable(doc.Listen), printable(doc.DailyLimit), doc.InvoiceToken, invoice, doc.PayToken, pay)
	return err
}

// makeTokens gives a home the tokens without which its API does not start.
func makeTokens(cmd *cli.Command, h *home.Home) {
	if err := h.MakeTokens(); err != nil {
		note(cmd, "the peer cannot run without the tokens of its API: %v", err)
		return
	}
	note(cmd, "the API asks for tokens, which this shows: allegro client api%s", inHome(h.Dir()))
}
