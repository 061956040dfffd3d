package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/urfave/cli/v3"
)

func idCommand() *cli.Command {
	return &cli.Command{
		Name:  "id",
		Usage: "show who this peer is, and how it is if it runs",
		Description: "The document of -o json is what others need to put a validator into a committee: see\n" +
			"allegro committee new. The digest is that of the home's network.toml: peers with another one are of\n" +
			"another network.",
		Flags:  homeFlags(),
		Action: withOutput(showID),
	}
}

func showID(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if err := takesNothing(cmd); err != nil {
		return err
	}
	h, err := openHome(cmd)
	if err != nil {
		return err
	}
	self, err := selfOf(ctx, h)
	if err != nil {
		return err
	}
	if asJSON {
		return writeJSON(cmd.Root().Writer, self)
	}
	printSelf(cmd, self)
	return nil
}

// selfOf asks the running peer of a home who it is, or reads the home.
func selfOf(ctx context.Context, h *home.Home) (*api.Self, error) {
	client, err := dialRunning(ctx, h)
	if err != nil {
		return nil, err
	}
	if client == nil {
		return newSelf(h)
	}
	defer client.Close()
	var self api.Self
	if err := client.Get(ctx, api.RouteSelf, "", nil, &self); err != nil {
		return nil, apiError(err)
	}
	return &self, nil
}

func printSelf(cmd *cli.Command, self *api.Self) {
	w := cmd.Root().Writer
	fmt.Fprintf(w, "%s %q\n", self.Role, self.Name)
	fmt.Fprintf(w, "  home      %s\n", self.Home)
	fmt.Fprintf(w, "  peer id   %s\n", self.PeerID)
	for _, a := range self.Addresses {
		fmt.Fprintf(w, "  address   %s\n", a)
	}
	if self.ValidatorKey != nil {
		fmt.Fprintf(w, "  vote key  %s\n", self.ValidatorKey)
	}
	if self.VaultKey != nil {
		fmt.Fprintf(w, "  vault key %s\n", self.VaultKey)
	}
	if self.Account != nil {
		fmt.Fprintf(w, "  account   %s\n", self.Account)
	}
	if self.NetworkDigest != nil {
		fmt.Fprintf(w, "  digest    %s\n", *self.NetworkDigest)
	}
	r := self.Running
	if r == nil {
		fmt.Fprintf(w, "  running   no\n")
		return
	}
	fmt.Fprintf(w, "  running   pid %d since %s\n", r.PID, clock(&r.Since))
	fmt.Fprintf(w, "  network   %s\n", r.Network)
	fmt.Fprintf(w, "  chain     %s at %s%s, height %s, finalized %s\n", r.Chain.ID, r.Chain.Node, map[bool]string{true: " (a backup)"}[r.Chain.Backup], or(r.Chain.Height, "unknown"), or(r.Chain.FinalizedHeight, "unknown"))
	fmt.Fprintf(w, "  quorum    reaches %d of %d, %d are needed\n", r.Ready.Weight, r.Ready.Total, r.Ready.Threshold)
	if r.Signing != nil {
		fmt.Fprintf(w, "  signing   %s\n", map[bool]string{true: "yes", false: "no: " + printable(or(r.WhyNot, ""))}[*r.Signing])
	}
	for _, text := range troubles(cmd, self) {
		fmt.Fprintf(w, "  problem   %s\n", printable(text))
	}
}

// troubles are a running peer's conditions, the worst first, and what it still waits for. The commands that they
// propose are for its home.
func troubles(cmd *cli.Command, self *api.Self) []string {
	all := slices.Concat(self.Running.Problems, self.Running.Ready.Waiting)
	for i, text := range all {
		all[i] = withHome(cmd.Root(), text, inHome(self.Home), "")
	}
	return all
}
