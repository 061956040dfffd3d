package node

import (
	"cmp"
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

// defaultAPIAddress is used if neither --listen nor api.listen is set.
const defaultAPIAddress = "127.0.0.1:7480"

func clientAPICommand() *cli.Command {
	return &cli.Command{
		Name:  "api",
		Usage: "enable the wallet's HTTP API and print its tokens",
		Description: "The invoice token can create and read invoices. The pay token can also read orders, and pay and refund\n" +
			"up to the daily limit, which defaults to 0. Existing tokens and settings are kept, so the command is\n" +
			"safe to repeat. Restart a running peer to apply a change. To disable the API, set api.listen to an empty\n" +
			"value.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "listen", Usage: "serve the API on `HOST:PORT`", DefaultText: "api.listen, or " + defaultAPIAddress},
			&cli.StringFlag{Name: "daily-limit", Usage: "pay and refund at most `AMOUNT` of each asset in any 24 hours"},
		),
		Action: cli.WithHome(enableAPI),
	}
}

// clientAPIDocument is the JSON output of client api.
type clientAPIDocument struct {
	Schema       string `json:"schema"`
	Listen       string `json:"listen"`
	DailyLimit   string `json:"daily_limit"` // in tokens, as in the config
	InvoiceToken string `json:"invoice_token"`
	PayToken     string `json:"pay_token"`
}

func enableAPI(_ context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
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
	invoice, pay := h.TokenPaths()
	return cli.Result(cmd, asJSON, doc, "listen         %s\ndaily limit    %s\ninvoice token  %s  in %s\npay token      %s  in %s",
		format.Printable(doc.Listen), format.Printable(doc.DailyLimit), doc.InvoiceToken, invoice, doc.PayToken, pay)
}

// makeTokens creates any missing API token, without which the peer would not start.
func makeTokens(cmd *cli.Command, h *home.Home) {
	if err := h.MakeTokens(); err != nil {
		cli.Note(cmd, "the peer cannot run without its API tokens: %v", err)
		return
	}
	cli.Note(cmd, "the API requires tokens; to show them, run allegro client api%s", cli.HomeArg(h.Dir()))
}
