package dev

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
)

// demoPrinter tells people what the demo does while it happens.
type demoPrinter struct {
	out   io.Writer
	cfg   testnet.Config
	how   string    // what is special about this network; empty: one process
	start time.Time // of the scene
}

func (p *demoPrinter) header(home string) {
	chain := "embedded chain"
	if len(p.cfg.ChainURLs) > 0 {
		var hosts []string
		for _, rawURL := range p.cfg.ChainURLs {
			if u, err := url.Parse(rawURL); err == nil {
				hosts = append(hosts, u.Host) // the URL itself may hold an access token
			}
		}
		chain = "chain at " + strings.Join(hosts, ", ")
	}
	fmt.Fprintf(p.out, "allegro demo   %s · %s · %s · %s, %s blocks   (%s)\n",
		format.Plural(p.cfg.Validators, "validator"), format.Plural(len(p.cfg.Clients), "client"), format.Plural(p.cfg.Aggregators, "aggregator"), chain, p.cfg.BlockTime, p.how)
	if p.cfg.Lane == netfile.SubBlockLane {
		fmt.Fprintf(p.out, "  lane      %s (historical: Tempo removed it in hardfork T4)\n", p.cfg.Lane)
	}
	if p.cfg.Lane == netfile.VaultLane {
		fmt.Fprintf(p.out, "  vault     the money is in a contract, and only certified payments can move it\n")
	}
	if fees := p.cfg.Fees; !fees.IsZero() {
		fmt.Fprintf(p.out, "  fee       %s for each payment, and %s more if it creates state on the chain\n", dollars(fees.Base), dollars(fees.Surcharge))
	}
	if home != "" {
		fmt.Fprintf(p.out, "  home      %s\n", home)
	}
	var holds []string
	for _, a := range p.cfg.Clients {
		holds = append(holds, fmt.Sprintf("%s %s", title(a.Name), dollars(*uint256.NewInt(a.Balance))))
	}
	fmt.Fprintf(p.out, "  balances  %s\n", strings.Join(holds, " · "))
}

func (p *demoPrinter) ready(c *fastpay.Committee, took time.Duration) {
	peers := p.cfg.Validators + len(p.cfg.Clients) + p.cfg.Aggregators
	fmt.Fprintf(p.out, "  peers     %d of %d connected in %.1f s · committee 0x%x… needs %d of %d\n",
		peers, peers, took.Seconds(), c.ID().Bytes()[:4], c.Quorum(), c.Total())
}

// pages tells where pages are served, and opens the first one if that is asked for.
func (p *demoPrinter) pages(ctx context.Context, cmd *cli.Command, urls map[string]string) {
	opened := !cmd.Bool("open")
	for _, name := range slices.Sorted(maps.Keys(urls)) {
		fmt.Fprintf(p.out, "  UI        %s\n", urls[name])
		if opened {
			continue
		}
		opened = true
		if err := OpenBrowser(ctx, urls[name]); err != nil {
			fmt.Fprintf(cmd.Root().ErrWriter, "allegro: note: could not open a browser: %s\n", format.Printable(err.Error()))
		}
	}
}

// waiting tells what the scene waits for.
func (p *demoPrinter) waiting() {
	fmt.Fprintf(p.out, "  waiting for the next block, to start right after it …\n")
}

func (p *demoPrinter) event(e testnet.Event) {
	switch e.Kind {
	case testnet.EventEdge:
		p.start = e.At
		p.line(e, "block %d seen: the scene starts", e.Height)
	case testnet.EventAccepted:
		relies := ""
		if len(e.Hop.Parents) > 0 {
			relies = fmt.Sprintf("   relies on 0x%x…", e.Hop.Parents[0][:4])
		}
		p.line(e, "%s  ACCEPTED   height %d%s", hopText(e.Hop), e.Height, relies)
	case testnet.EventCertified:
		p.line(e, "%s  CERTIFIED  height %d   QC of 0x%x… signed by %s", hopText(e.Hop), e.Hop.HeightAtQC, e.Hop.ID[:4], strings.Join(e.Hop.Signers, ", "))
	case testnet.EventVerified:
		votes := 0
		for _, qc := range e.Checked {
			votes += len(qc.Certificates())
		}
		last := p.cfg.Clients[len(p.cfg.Clients)-1].Name
		p.line(e, "%s verified %s using only the committee's keys: %d of %d payer signatures and %d of %d votes are valid",
			title(last), format.Plural(len(e.Checked), "QC"), len(e.Checked), len(e.Checked), votes, votes)
	case testnet.EventTakeBack:
		p.line(e, "%s tries to take back the money, with transactions sent to the chain ahead of the validators' settlement batch", title(e.Hop.From))
	case testnet.EventBlock:
		p.line(e, "block %d seen", e.Height)
	case testnet.EventIncluded:
		p.line(e, "%s  INCLUDED   in block %d", hopText(e.Hop), e.Hop.Included)
	}
}

// line writes an event behind its moment in the scene.
func (p *demoPrinter) line(e testnet.Event, text string, args ...any) {
	fmt.Fprintf(p.out, "  %11s  %s\n", "+"+format.Millis(e.At.Sub(p.start))+" ms", fmt.Sprintf(text, args...))
}

// hopText names a payment.
func hopText(h *testnet.Hop) string {
	return fmt.Sprintf("%s  %s → %s  %s", h.Name, title(h.From), title(h.To), dollars(h.Amount))
}

func (p *demoPrinter) verdict(r *testnet.Result) {
	switch r.Verdict {
	case testnet.Pass:
		var leads []string
		for i, hop := range r.Hops {
			lead, _ := hop.Lead()
			leads = append(leads, fmt.Sprintf("QC%d %s ms", i+1, format.Millis(lead)))
		}
		fmt.Fprintf(p.out, "  VERDICT   %s before block %d\n\n", strings.Join(leads, ", "), r.Edge+1)
	case testnet.BlockFirst:
		fmt.Fprintf(p.out, "  VERDICT   %s\n\n", r.Reason)
	default:
		fmt.Fprintf(p.out, "  VERDICT   failed: %s\n\n", r.Reason)
	}
	table := tabwriter.NewWriter(p.out, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "  payment\tfrom → to\tamount\tstage\tQC after\tbefore block\theight at QC\tincluded in\n")
	for _, hop := range r.Hops {
		lead := "–"
		if d, ok := hop.Lead(); ok {
			lead = format.Millis(d) + " ms"
		}
		after, at, included := "–", "–", "–"
		if !hop.Certified.IsZero() {
			after, at = format.Millis(hop.Certified.Sub(hop.Submitted))+" ms", fmt.Sprint(hop.HeightAtQC)
		}
		if hop.Included > 0 {
			included = fmt.Sprint(hop.Included)
		}
		fmt.Fprintf(table, "  %s\t%s → %s\t%s\t%s\t%s\t%s\t%s\t%s\n", hop.Name, title(hop.From), title(hop.To), dollars(hop.Amount), hop.Stage, after, lead, at, included)
	}
	_ = table.Flush() // prose, as what say prints
	if len(r.Attempts) > 0 {
		fmt.Fprintf(p.out, "\n  %s tried to take it back:\n", title(r.Hops[0].From))
	}
	for _, a := range r.Attempts {
		late := ""
		if a.Included > 0 && !a.Ahead {
			late = " (not ahead of the payment)"
		}
		fmt.Fprintf(p.out, "    %s: %s%s\n", a.How, a.Became, late)
	}
	var ends []string
	for _, b := range r.Balances {
		text := fmt.Sprintf("%s %s", title(b.Name), dollars(b.Have))
		if !b.Have.Eq(&b.Want) {
			text += fmt.Sprintf(" (should be %s)", dollars(b.Want))
		}
		ends = append(ends, text)
	}
	fmt.Fprintf(p.out, "\n  balances  %s\n", strings.Join(ends, " · "))
	var fees []string
	for _, hop := range r.Hops {
		if !hop.Fee.IsZero() {
			fees = append(fees, fmt.Sprintf("%s %s for %s", title(hop.From), dollars(hop.Fee), hop.Name))
		}
	}
	if len(fees) > 0 {
		fmt.Fprintf(p.out, "  fees      %s\n", strings.Join(fees, " · "))
	}
}

func (p *demoPrinter) kept(home string, r *testnet.Result) {
	for _, hop := range r.Hops {
		if !hop.Certified.IsZero() {
			fmt.Fprintf(p.out, "  check     allegro qc verify %s --network %s\n",
				shell.Word(filepath.Join(home, qcFileName(hop))), shell.Word(filepath.Join(home, networkFileName)))
		}
	}
}

func (p *demoPrinter) running(peers []*testnet.Peer, urls map[string]string) {
	if p.cfg.TakeBack {
		fmt.Fprintf(p.out, "\n  An account with a pending exit cannot pay, so the demo gives %s a new one with the same balance.\n", title(p.cfg.Clients[0].Name))
	}
	fmt.Fprintf(p.out, "\n  The money is returned after each scene, so that the page can replay it.\n")
	fmt.Fprintf(p.out, "  The network keeps running. Metrics of each peer:\n")
	for _, peer := range peers {
		fmt.Fprintf(p.out, "    allegro metrics %s   # %s %s\n", urls[peer.Name], peer.Role, peer.Name)
	}
	fmt.Fprintf(p.out, "  Ctrl-C stops it.\n")
}

// dollars writes an amount of the demo's asset.
func dollars(units uint256.Int) string {
	text := netfile.FormatAmount(units, 6)
	whole, cents, _ := strings.Cut(text, ".")
	for len(cents) < 2 {
		cents += "0"
	}
	return "$" + whole + "." + cents
}

// title writes a name as people do.
func title(name string) string { return strings.ToUpper(name[:1]) + name[1:] }
