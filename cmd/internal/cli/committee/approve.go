package committee

import (
	"context"
	"encoding/json"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
)

// maxApproval limits an approval file, in bytes. It fits the successions of the largest network file and a proposal.
const maxApproval = 8 << 20

func approveCommand() *cli.Command {
	return &cli.Command{
		Name:  "approve",
		Usage: "approve a proposed committee", ArgsUsage: "PROPOSAL",
		Description: "Review the proposal first with allegro committee show. This home's running validator sends a minimal transfer\n" +
			"from its sponsor account, with the proposal's hash as the memo, so the chain decides which proposal is chosen.\n" +
			"Only your last approval counts: you can change it until a committee has been chosen.\n\n" +
			"To approve with an offline key, write a file with --request, sign it offline, and send it with --signed.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "request", Usage: "approve nothing, but write a new `FILE` for allegro committee sign"},
			&cli.StringFlag{Name: "signed", Usage: "send the approval in `FILE`, which allegro committee sign has written"},
		),
		Action: cli.WithHome(approve),
	}
}

func approve(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	hash, err := cli.OneArg(cmd, "PROPOSAL")
	if err != nil {
		return err
	}
	if cmd.IsSet("request") && cmd.IsSet("signed") {
		return cli.Usagef("use only one of --request and --signed")
	}
	client, err := dialValidator(ctx, h)
	if err != nil {
		return err
	}
	defer client.Close()
	if path := cmd.String("request"); cmd.IsSet("request") {
		var a api.Approval
		if err := client.Get(ctx, api.RouteApproval, hash, nil, &a); err != nil {
			return cli.APIError(err)
		}
		if err := writeApproval(path, &a); err != nil {
			return err
		}
		return cli.Result(cmd, asJSON, &a, "wrote %s: take it to the offline key, and run allegro committee sign there", format.Printable(path))
	}
	route, body := api.RouteApprove, any(nil)
	if cmd.IsSet("signed") {
		a, err := readApproval(cmd, cmd.String("signed"))
		if err != nil {
			return err
		}
		if len(a.Transaction) == 0 {
			return cli.Usagef("--signed: %s is an unsigned request", cmd.String("signed"))
		}
		route, body = api.RouteApproval, &api.Approval{Transaction: a.Transaction}
	}
	var doc api.Approved
	if err := client.Post(ctx, route, hash, body, &doc); err != nil {
		return cli.APIError(err)
	}
	return cli.Result(cmd, asJSON, &doc, "approved %s\n  by transaction %s, which counts once it is final: allegro committee show%s", doc.Proposal, doc.Transaction, cli.HomeArg(h.Dir()))
}

func signCommand() *cli.Command {
	return &cli.Command{
		Name:  "sign",
		Usage: "sign an approval with an offline key", ArgsUsage: "FILE",
		Description: "FILE comes from allegro committee approve --request. The command verifies the proposal against this home's\n" +
			"network file, prints it, and signs with this home's account. It uses no network. Read the output before you\n" +
			"take the signed file to the validator, whose host may have asked for another proposal than you expect.",
		Flags:  cli.HomeFlags(cli.NewFileFlag(), cli.AccountPasswordFlag()),
		Action: cli.WithHome(signApproval),
	}
}

func signApproval(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	path, err := cli.OneArg(cmd, "FILE")
	if err != nil {
		return err
	}
	out, err := cli.OutFile(cmd)
	if err != nil {
		return err
	}
	a, err := readApproval(cmd, path)
	if err != nil {
		return err
	}
	trusted, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	network, proposal, doc, err := draft.ReviewApproval(trusted, a)
	if err != nil {
		return cli.Usagef("%s: %w", path, err)
	}
	_, account := h.Config().AccountSetting()
	if account == nil {
		return cli.Usagef("home %s has no account: use the home of a client", h.Dir())
	}
	password, err := cli.AccountPassword(ctx, cmd, h, false)
	if err != nil {
		return err
	}
	key, err := h.AccountKey(common.Address(*account), password)
	if err != nil {
		return cli.HomeError(err)
	}
	if a.Transaction, err = validator.SignApproval(network, proposal, key); err != nil {
		return cli.Usage(err)
	}
	if err := writeApproval(out, a); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	printReview(cmd.Root().Writer, doc, "signed by "+account.String()+" in "+out+": delete that file unless you agree with the following")
	return nil
}

func readApproval(cmd *cli.Command, path string) (*api.Approval, error) {
	data, label, err := cli.ReadInput(cmd, path, maxApproval)
	if err != nil {
		return nil, err
	}
	if data, err = strict.Text(data); err != nil {
		return nil, cli.Usagef("%s %w", label, err)
	}
	a := new(api.Approval)
	if err := json.Unmarshal(data, a); err != nil {
		return nil, cli.Usagef("%s is not the JSON of an approval: %w", label, err)
	}
	if a.Schema != api.ApprovalSchema {
		return nil, cli.Usagef("%s is not a file with schema %s", label, api.ApprovalSchema)
	}
	return a, nil
}

func writeApproval(path string, a *api.Approval) error {
	data, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	return cli.WriteNew(path, append(data, '\n'))
}
