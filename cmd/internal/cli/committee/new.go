package committee

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// maxEpoch bounds how far ahead an epoch may begin, and how long it may last: its
// members cannot be changed before it ends.
const maxEpoch = 400 * 24 * time.Hour

// newCommitteeCommand writes the next committee into a network file.
func newCommitteeCommand() *cli.Command {
	return &cli.Command{
		Name:  "new",
		Usage: "write the next epoch's committee into a network file, or the first one into a new file",
		Description: "Its members are those of the last epoch with what the flags change. ID.json is what allegro init or\n" +
			"allegro id prints on the new member's machine with -o json. The file is written with the comments of a\n" +
			"new one, and only if it is valid. Peers that run with it work on with those that run with the old\n" +
			"one: start them again with it one by one, all of them before the epoch begins.\n\n" +
			"--create makes a network: a file for a Tempo chain with blocks of --block-time, whose first committee\n" +
			"begins at once. Unless --chain-id is that of a development chain, 31337 or 1337, the defaults are safe for\n" +
			"real money: payments carry a fee that covers their gas, and have at least ten minutes to settle.",
		Flags: slices.Concat(createFlags(), memberFlags(), []cli.Flag{
			cli.NetworkFlag(),
			&cli.StringFlag{Name: "start", Usage: "begin at `TIME`: RFC 3339, Unix seconds, now or now+DURATION", DefaultText: "the end of the last epoch"},
			&cli.DurationFlag{Name: "length", Usage: "end after `DURATION`", Value: 30 * 24 * time.Hour},
			&cli.StringFlag{Name: "chain", Usage: "have a node of the chain at `URL` say whether that has the network's tokens"},
			&cli.StringFlag{Name: "out", Usage: "write to `FILE`", DefaultText: "the file that was read"},
			cli.OutputFlag(),
		}, feeFlags("as before; with --create, enough to cover the gas, or none on a development chain"), gasFlags()),
		DisableSliceFlagSeparator: true, // a file's name may have a comma
		Action:                    cli.WithOutput(newCommittee),
	}
}

// newCommittee is the action of committee new.
func newCommittee(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	path := cmd.String("network")
	network, err := networkToExtend(cmd, path)
	if err != nil {
		return err
	}
	if err := checkTokens(ctx, cmd.String("chain"), network); err != nil {
		return err
	}
	last := firstTerms(network.Chain)
	if n := len(network.Committees); n > 0 {
		last = network.Committees[n-1]
	}
	start, end, err := NextEpoch(network.Limits, last, cmd.String("start"), cmd.Duration("length"), time.Now())
	if err != nil {
		return cli.Usage(err)
	}
	members, _, err := nextMembers(cmd, last.Members, network.Chain.Lane)
	if err != nil {
		return err
	}
	next := last
	next.Epoch, next.Start, next.End, next.Members = last.Epoch+1, start, end, members
	if err := setTerms(cmd, network, &next); err != nil {
		return err
	}
	network.Committees = append(network.Committees, next)
	if network.Chain.Lane == netfile.VaultLane && next.Epoch == 1 {
		err = placeVault(network)
	}
	var data []byte
	if err == nil {
		data, err = network.Encode() // validates
	}
	if err != nil {
		hint := ""
		if len(members) == 0 {
			hint = "--add ID.json adds a member; allegro id -o json prints that file on the member's machine"
		}
		return cli.WithHint(cli.Usage(err), hint)
	}
	out := path
	if cmd.IsSet("out") {
		out = cmd.String("out")
	}
	d, err := newCommitteeNewDocument(network, out)
	if err != nil {
		return cli.Usage(err)
	}
	if err := home.WriteFile(out, data, 0o644); err != nil {
		return cli.HomeError(err)
	}
	for _, m := range members {
		if len(m.Addresses) == 0 {
			cli.Note(cmd, "member %s has no address: it dials others and nobody dials it", m.Name)
		}
	}
	for _, risk := range network.Risks() {
		cli.Note(cmd, "%s", risk.Text)
	}
	if next.Epoch > 1 {
		cli.Note(cmd, "start all peers again with this file, one by one, before epoch %d begins", next.Epoch)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, d)
	}
	return d.print(cmd.Root().Writer)
}

// networkToExtend reads the network file, or makes the one that --create asks for.
func networkToExtend(cmd *cli.Command, path string) (*netfile.File, error) {
	if cmd.String("create") != "" {
		return createNetwork(cmd, path)
	}
	for _, flag := range []string{"min-settle", "min-amount", "lane"} {
		if cmd.IsSet(flag) {
			return nil, cli.Usagef("--%s requires --create: it cannot change in an existing network", flag)
		}
	}
	network, err := netfile.Load(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cli.WithHint(cli.Usage(err), "name the network file with --network, or make one with --create NAME")
	}
	if err != nil {
		return nil, cli.Usage(err)
	}
	return network, nil
}

// checkTokens refuses a network whose chain lacks one of its tokens, if a node can be asked.
func checkTokens(ctx context.Context, url string, network *netfile.File) error {
	if url == "" {
		return nil
	}
	node, err := tempo.Dial(ctx, url, tempo.Options{})
	if err != nil {
		return cli.Usagef("--chain: %w", err)
	}
	defer node.Close()
	id, err := node.ChainID(ctx)
	if err != nil {
		return cli.Fail(cli.ExitUnreachable, "--chain: %w", err)
	}
	if id != network.Chain.ID {
		return cli.Usagef("--chain: the node is of chain %d, the network of chain %d", id, network.Chain.ID)
	}
	tokens := map[string]netfile.Address{"fee_token": network.Fees.FeeToken}
	for _, a := range network.Assets {
		tokens["the asset "+a.Symbol] = a.Address
	}
	for _, what := range slices.Sorted(maps.Keys(tokens)) {
		has, err := node.HasToken(ctx, common.Address(tokens[what]))
		if err != nil {
			return cli.Fail(cli.ExitUnreachable, "--chain: %w", err)
		}
		if !has {
			return cli.Usagef("chain %d has no token %s, which is %s: every Tempo has pathUSD, %s", id, tokens[what], what, tempo.PathUSD)
		}
	}
	return nil
}

// NextEpoch returns when the epoch after last starts and ends, in Unix seconds.
// startText is when the user wants it to, "" for as soon as the last one has ended.
func NextEpoch(limits netfile.Limits, last netfile.Committee, startText string, length time.Duration, now time.Time) (start, end uint64, err error) {
	latest := uint64(now.Add(maxEpoch).Unix())
	if last.End > latest {
		return 0, 0, fmt.Errorf("epoch %d ends at %s, and an epoch must end before another can begin: "+
			"let running validators choose the next committee (allegro committee propose), or make a new network; a testnet starts over with allegro testnet reset", last.Epoch, format.Time(last.End))
	}
	start = last.End
	if last.Epoch == 0 {
		start = uint64(now.Unix())
	}
	if startText != "" {
		if start, err = ParseTime(startText, now); err != nil {
			return 0, 0, fmt.Errorf("--start: %w", err)
		}
	}
	switch {
	case start > latest:
		return 0, 0, fmt.Errorf("--start is %s, more than %s ahead: until then nobody could vote", format.Time(start), maxEpoch)
	case start < last.End:
		return 0, 0, fmt.Errorf("--start is %s, but epoch %d ends at %s and must end before another can begin: let it start then or later",
			format.Time(start), last.Epoch, format.Time(last.End))
	}
	least := time.Duration(limits.MinSettleSeconds) * time.Second
	switch {
	case length <= least:
		return 0, 0, fmt.Errorf("--length %s is too short: want more than %s, the least time that a payment has to go when it is signed (limits.min_settle_seconds), for it ends with the epoch", length, least)
	case length > maxEpoch:
		return 0, 0, fmt.Errorf("--length %s is too long: the members cannot be changed before the epoch ends, at most %s are possible", length, maxEpoch)
	}
	end = start + uint64(length/time.Second)
	if end <= uint64(now.Unix()) {
		return 0, 0, fmt.Errorf("an epoch from %s until %s is over already: begin with --start now", format.Time(start), format.Time(end))
	}
	return start, end, nil
}

// ParseTime reads a point in time, in Unix seconds.
func ParseTime(text string, now time.Time) (uint64, error) {
	if rest, relative := strings.CutPrefix(text, "now"); relative {
		if rest == "" {
			return uint64(now.Unix()), nil
		}
		after, err := time.ParseDuration(rest)
		if err != nil || !strings.HasPrefix(rest, "+") {
			return 0, fmt.Errorf("%q is no time: want now+DURATION like now+90m", text)
		}
		return uint64(now.Add(after).Unix()), nil
	}
	if seconds, err := strconv.ParseUint(text, 10, 62); err == nil {
		return seconds, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil || t.Unix() < 0 {
		return 0, fmt.Errorf("%q is no time: want one like 2027-01-31T12:00:00Z, Unix seconds, or now+DURATION", text)
	}
	return uint64(t.Unix()), nil
}

// nextMembers returns the members of the last epoch with what the flags change, and what the new ones have signed
// for their seats, by vote key.
func nextMembers(cmd *cli.Command, last []netfile.Member, lane netfile.Lane) (members []netfile.Member, proofs map[netfile.Key]string, err error) {
	members, proofs = slices.Clone(last), make(map[netfile.Key]string)
	for _, text := range cmd.StringSlice("replace") {
		name, file, ok := strings.Cut(text, "=")
		if !ok {
			return nil, nil, cli.Usagef("--replace %q: want NAME=ID.json", text)
		}
		i, err := findMember(members, "--replace", name)
		if err != nil {
			return nil, nil, err
		}
		weight := members[i].Weight
		if members[i], err = ReadMember(file, proofs, lane); err != nil {
			return nil, nil, cli.Usagef("--replace %s: %w", name, err)
		}
		members[i].Weight = weight
	}
	for _, name := range cmd.StringSlice("remove") {
		i, err := findMember(members, "--remove", name)
		if err != nil {
			return nil, nil, err
		}
		members = slices.Delete(members, i, i+1)
	}
	for _, file := range cmd.StringSlice("add") {
		m, err := ReadMember(file, proofs, lane)
		if err != nil {
			return nil, nil, cli.Usagef("--add: %w", err)
		}
		members = append(members, m)
	}
	for _, text := range cmd.StringSlice("weight") {
		name, number, _ := strings.Cut(text, "=")
		i, err := findMember(members, "--weight", name)
		if err != nil {
			return nil, nil, err
		}
		if members[i].Weight, err = strconv.ParseUint(number, 10, 64); err != nil {
			return nil, nil, cli.Usagef("--weight %q: want NAME=W with a whole number", text)
		}
	}
	return members, proofs, nil
}

// findMember returns the place of a member. flag is the one that named it.
func findMember(members []netfile.Member, flag, name string) (int, error) {
	var names []string
	for i, m := range members {
		if strings.EqualFold(m.Name, name) {
			return i, nil
		}
		names = append(names, m.Name)
	}
	if near := strict.Nearest(name, names); near != "" {
		return 0, cli.Usagef("%s: no member is called %q: did you mean %s?", flag, name, near)
	}
	return 0, cli.Usagef("%s: no member is called %q: there are %s", flag, name, strings.Join(names, ", "))
}

// maxIDFile bounds what is read of the description of a peer, in bytes.
const maxIDFile = 64 << 10

// ReadMember reads the description of a validator and makes it a member of weight 1. What it has signed for its seat
// goes to proofs.
func ReadMember(path string, proofs map[netfile.Key]string, lane netfile.Lane) (netfile.Member, error) {
	f, err := os.Open(path)
	if err != nil {
		return netfile.Member{}, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxIDFile))
	if err != nil {
		return netfile.Member{}, err
	}
	if data, err = strict.Text(data); err != nil {
		return netfile.Member{}, fmt.Errorf("%s %w", path, err)
	}
	var d api.Self
	if err := json.Unmarshal(data, &d); err != nil {
		return netfile.Member{}, fmt.Errorf("%s is not what allegro init or allegro id prints with -o json: %w", path, err)
	}
	switch {
	case d.Schema != api.SelfSchema:
		return netfile.Member{}, fmt.Errorf("%s has schema %q: want %s, which allegro init and allegro id print with -o json", path, d.Schema, api.SelfSchema)
	case d.Role != p2p.RoleValidator || d.ValidatorKey == nil:
		return netfile.Member{}, fmt.Errorf("%s describes %s, a peer with role %s: only a validator can be a member", path, d.Name, d.Role)
	case d.Account == nil:
		return netfile.Member{}, fmt.Errorf("%s describes %s, which has no sponsor: name one there with allegro account new --use", path, d.Name)
	}
	if d.SeatProof != nil {
		proofs[*d.ValidatorKey] = *d.SeatProof
	}
	if lane == netfile.VaultLane && d.VaultKey == nil {
		return netfile.Member{}, fmt.Errorf("%s is of an older version, which has no vault key: run allegro id -o json there again", path)
	}
	return api.MemberOf(&d, lane), nil
}

// committeeNewDocument says what the next committee is, and which one it follows.
type committeeNewDocument struct {
	Schema   string         `json:"schema"`
	Network  string         `json:"network"`
	File     string         `json:"file"`
	Digest   string         `json:"digest"` // of the network file as it is now
	Epoch    epochDocument  `json:"epoch"`
	Previous *epochDocument `json:"previous"` // null in a new network
}

// epochDocument describes the committee of one epoch.
type epochDocument struct {
	Epoch       string           `json:"epoch"`
	CommitteeID string           `json:"committee_id"`
	Start       string           `json:"start"` // Unix seconds
	StartTime   string           `json:"start_time"`
	End         string           `json:"end"`
	EndTime     string           `json:"end_time"`
	Threshold   uint64           `json:"threshold"` // weight that a QC needs
	Total       uint64           `json:"total"`
	MayMiss     int              `json:"may_miss"`      // how many members, whichever, can be missing without stopping payments
	Members     []memberDocument `json:"members"`       // by signer index
	Fee         string           `json:"fee,omitempty"` // in units; left out with Surcharge if both are zero
	Surcharge   string           `json:"surcharge,omitempty"`
}

// memberDocument describes a member of a committee.
type memberDocument struct {
	Name      string          `json:"name"`
	Key       netfile.Key     `json:"key"`
	Weight    uint64          `json:"weight"`
	Sponsor   netfile.Address `json:"sponsor"`
	Addresses []string        `json:"addresses"`
}

// newCommitteeNewDocument describes the last two committees of a network file.
func newCommitteeNewDocument(network *netfile.File, file string) (*committeeNewDocument, error) {
	rules, err := network.Rules()
	if err != nil {
		return nil, err
	}
	d := &committeeNewDocument{
		Schema:  "allegro.committee_new/v1",
		Network: network.Name,
		File:    file,
		Digest:  network.Digest().Hex(),
	}
	committees := rules.Committees()
	epochs := []*epochDocument{&d.Epoch}
	if len(committees) > 1 {
		d.Previous = &epochDocument{}
		epochs = append(epochs, d.Previous)
	}
	for back, epoch := range epochs {
		c := committees[len(committees)-1-back]
		*epoch = epochDocument{
			Epoch:       strconv.FormatUint(c.Epoch(), 10),
			CommitteeID: c.ID().Hex(),
			Start:       strconv.FormatUint(c.Start(), 10),
			StartTime:   format.RFC3339(c.Start()),
			End:         strconv.FormatUint(c.End(), 10),
			EndTime:     format.RFC3339(c.End()),
			Threshold:   c.Quorum(),
			Total:       c.Total(),
		}
		if fees := c.Fees(); !fees.IsZero() {
			epoch.Fee, epoch.Surcharge = fees.Base.Dec(), fees.Surcharge.Dec()
		}
		var weights []uint64
		for _, m := range network.MembersOf(c.ID()) {
			epoch.Members = append(epoch.Members, memberDocument{m.Name, m.Key, m.Weight, m.Sponsor, append([]string{}, m.Addresses...)})
			weights = append(weights, m.Weight)
		}
		epoch.MayMiss = MayMiss(weights, c.Total()-c.Quorum())
	}
	return d, nil
}

// MayMiss returns how many members, be it the heaviest, can be missing if spare weight
// can.
func MayMiss(weights []uint64, spare uint64) int {
	slices.Sort(weights)
	n := 0
	for _, w := range slices.Backward(weights) {
		if w > spare {
			break
		}
		spare -= w
		n++
	}
	return n
}

// whoMayMiss says how many members can be missing.
func whoMayMiss(n int) string {
	if n == 0 {
		return "all of them are needed"
	}
	return "any " + format.Plural(n, "member") + " may be missing"
}

// print writes the document for people.
func (d *committeeNewDocument) print(w io.Writer) error {
	err := format.PrintRows(w, fmt.Sprintf("epoch %s of network %s in %s", d.Epoch.Epoch, format.Printable(d.Network), format.Printable(d.File)), d.Epoch.rows())
	if err != nil || d.Previous == nil {
		return err
	}
	return format.PrintRows(w, fmt.Sprintf("follows epoch %s", d.Previous.Epoch), d.Previous.rows())
}

// rows describes the committee for people.
func (e *epochDocument) rows() []format.Row {
	var members []string
	for _, m := range e.Members {
		members = append(members, fmt.Sprintf("%s (%d)", m.Name, m.Weight))
	}
	rows := []format.Row{
		{"from", e.StartTime},
		{"until", e.EndTime},
		{"members", strings.Join(members, ", ")},
		{"threshold", fmt.Sprintf("%d of %d: %s", e.Threshold, e.Total, whoMayMiss(e.MayMiss))},
		{"committee", e.CommitteeID},
	}
	if e.Fee != "" {
		rows = append(rows, format.Row{"fee", feeText(e.Fee, e.Surcharge, nil, nil)})
	}
	return rows
}
