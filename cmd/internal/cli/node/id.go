package node

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

func IDCommand() *cli.Command {
	return &cli.Command{
		Name:  "id",
		Usage: "show this peer's identity and, if it is running, its status",
		Description: "Other operators need the output of -o json to add a validator to a committee: see allegro committee new.\n" +
			"The digest identifies network.toml; peers with different digests are on different networks.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithHome(showID),
	}
}

func showID(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	self, err := selfOf(ctx, h)
	if err != nil {
		return err
	}
	if asJSON {
		if err := addSeatProof(ctx, h, self); err != nil {
			cli.Note(cmd, "this output cannot be used to join a committee: %v", err)
		}
		return cli.WriteJSON(cmd.Root().Writer, self)
	}
	printSelf(cmd, self)
	return nil
}

// addSeatProof completes the identity of a validator whose vote key a signer holds.
func addSeatProof(ctx context.Context, h *home.Home, self *api.Self) error {
	if self.Signer == "" {
		return nil
	}
	client, vaultKey, err := cli.DialSigner(ctx, h, self.Signer)
	if err != nil {
		return err
	}
	defer client.Close()
	if self.VaultKey = vaultKey; self.NetworkDigest == nil || self.Account == nil {
		return nil
	}
	network, err := h.Network()
	if err != nil {
		return err
	}
	proof, err := client.SignSeat(ctx, network.Chain.ID, api.MemberOf(self, network.Chain.Lane))
	if err == nil {
		self.SeatProof = new(hex.EncodeToString(proof))
	}
	return err
}

// selfOf returns a peer's identity from its API if it is running, and otherwise from its home.
func selfOf(ctx context.Context, h *home.Home) (*api.Self, error) {
	client, err := cli.DialRunning(ctx, h)
	if err != nil {
		return nil, err
	}
	if client == nil {
		self, err := h.Describe(cli.BuildVersion())
		return self, cli.HomeError(err)
	}
	defer client.Close()
	var self api.Self
	if err := client.Get(ctx, api.RouteSelf, "", nil, &self); err != nil {
		return nil, cli.APIError(err)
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
	if self.Signer != "" {
		fmt.Fprintf(w, "  signer    %s\n", self.Signer)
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
	fmt.Fprintf(w, "  running   pid %d since %s\n", r.PID, format.Clock(&r.Since))
	fmt.Fprintf(w, "  network   %s\n", r.Network)
	fmt.Fprintf(w, "  chain     %s at %s%s, height %s, finalized %s\n", r.Chain.ID, r.Chain.Node, map[bool]string{true: " (a backup)"}[r.Chain.Backup], format.Or(r.Chain.Height, "unknown"), format.Or(r.Chain.FinalizedHeight, "unknown"))
	fmt.Fprintf(w, "  quorum    %d of %d reachable, %d required\n", r.Ready.Weight, r.Ready.Total, r.Ready.Threshold)
	if r.Signing != nil {
		fmt.Fprintf(w, "  signing   %s\n", map[bool]string{true: "yes", false: "no: " + format.Printable(format.Or(r.WhyNot, ""))}[*r.Signing])
	}
	for _, text := range cli.Problems(cmd, self) {
		fmt.Fprintf(w, "  problem   %s\n", format.Printable(text))
	}
}
