package demo

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
)

func (r *run) printHeader() {
	chain, note := "embedded chain", "all keys are public: never use them for money"
	if len(r.cfg.ChainURLs) > 0 {
		var hosts []string
		for _, rawURL := range r.cfg.ChainURLs {
			if u, err := url.Parse(rawURL); err == nil {
				hosts = append(hosts, u.Host) // the URL itself may hold an access token
			}
		}
		chain, note = "chain at "+strings.Join(hosts, ", "), "temporary accounts, funded by a development account"
	}
	if r.Program != "" {
		note = "one process each"
	}
	fmt.Fprintf(r.Out, "allegro demo   %s · %s · %s · %s, %s blocks   (%s)\n",
		format.Plural(r.cfg.Validators, "validator"), format.Plural(len(r.cfg.Clients), "client"), format.Plural(r.cfg.Aggregators, "aggregator"), chain, r.cfg.BlockTime, note)
	fmt.Fprint(r.Out, lanes[r.Lane].header)
	if fees := r.cfg.Fees; !fees.IsZero() {
		fmt.Fprintf(r.Out, "  fee       %s for each payment, and %s more if it creates state on the chain\n", dollars(fees.Base), dollars(fees.Surcharge))
	}
	if r.Home != "" {
		fmt.Fprintf(r.Out, "  home      %s\n", r.Home)
	}
	var holds []string
	for _, a := range r.cfg.Clients {
		holds = append(holds, fmt.Sprintf("%s %s", title(a.Name), dollars(*uint256.NewInt(a.Balance))))
	}
	fmt.Fprintf(r.Out, "  balances  %s\n", strings.Join(holds, " · "))
}

func (r *run) printReady(c *fastpay.Committee, took time.Duration) {
	peers := r.cfg.Validators + len(r.cfg.Clients) + r.cfg.Aggregators
	fmt.Fprintf(r.Out, "  peers     %d of %d connected in %.1f s · committee 0x%x… needs %d of %d\n",
		peers, peers, took.Seconds(), c.ID().Bytes()[:4], c.Quorum(), c.Total())
}

// showPages prints the URLs of the pages, and opens the first one if requested.
func (r *run) showPages(ctx context.Context, urls map[string]string) {
	for i, name := range slices.Sorted(maps.Keys(urls)) {
		fmt.Fprintf(r.Out, "  UI        %s\n", urls[name])
		if i > 0 || !r.Open {
			continue
		}
		if err := OpenBrowser(ctx, urls[name]); err != nil {
			fmt.Fprintf(r.Warnings, "allegro: note: could not open a browser: %s\n", format.Printable(err.Error()))
		}
	}
}

func (r *run) printEvent(e testnet.Event) {
	switch e.Kind {
	case testnet.EventEdge:
		r.sceneAt = e.At
		r.line(e, "block %d seen: the scene starts", e.Height)
	case testnet.EventAccepted:
		relies := ""
		if len(e.Hop.Parents) > 0 {
			relies = fmt.Sprintf("   depends on 0x%x…", e.Hop.Parents[0][:4])
		}
		r.line(e, "%s  ACCEPTED   height %d%s", hopText(e.Hop), e.Height, relies)
	case testnet.EventCertified:
		r.line(e, "%s  CERTIFIED  height %d   QC of 0x%x… signed by %s", hopText(e.Hop), e.Hop.HeightAtQC, e.Hop.ID[:4], strings.Join(e.Hop.Signers, ", "))
	case testnet.EventVerified:
		votes := 0
		for _, qc := range e.Checked {
			votes += len(qc.Certificates())
		}
		last := r.cfg.Clients[len(r.cfg.Clients)-1].Name
		r.line(e, "%s verified %s using only the committee's keys: %d of %d payer signatures and %d of %d votes are valid",
			title(last), format.Plural(len(e.Checked), "QC"), len(e.Checked), len(e.Checked), votes, votes)
	case testnet.EventTakeBack:
		r.line(e, "%s tries to take back the money, with transactions sent to the chain ahead of the validators' settlement batch", title(e.Hop.From))
	case testnet.EventBlock:
		r.line(e, "block %d seen", e.Height)
	case testnet.EventIncluded:
		r.line(e, "%s  INCLUDED   in block %d", hopText(e.Hop), e.Hop.Included)
	}
}

// line prints an event with its time since the start of the scene.
func (r *run) line(e testnet.Event, text string, args ...any) {
	fmt.Fprintf(r.Out, "  %11s  %s\n", "+"+format.Millis(e.At.Sub(r.sceneAt))+" ms", fmt.Sprintf(text, args...))
}

func hopText(h *testnet.Hop) string {
	return fmt.Sprintf("%s  %s → %s  %s", h.Name, title(h.From), title(h.To), dollars(h.Amount))
}

func (r *run) printVerdict(result *testnet.Result) {
	switch result.Verdict {
	case testnet.Pass:
		var leads []string
		for i, hop := range result.Hops {
			lead, _ := hop.Lead()
			leads = append(leads, fmt.Sprintf("QC%d %s ms", i+1, format.Millis(lead)))
		}
		fmt.Fprintf(r.Out, "  VERDICT   %s before block %d\n\n", strings.Join(leads, ", "), result.Edge+1)
	case testnet.BlockFirst:
		fmt.Fprintf(r.Out, "  VERDICT   %s\n\n", result.Reason)
	default:
		fmt.Fprintf(r.Out, "  VERDICT   failed: %s\n\n", result.Reason)
	}
	table := tabwriter.NewWriter(r.Out, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "  payment\tfrom → to\tamount\tstage\tQC after\tbefore block\theight at QC\tincluded in\n")
	for _, hop := range result.Hops {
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
	_ = table.Flush() // write errors are ignored, as for the rest of the narration
	if len(result.Attempts) > 0 {
		fmt.Fprintf(r.Out, "\n  %s tried to take it back:\n", title(result.Hops[0].From))
	}
	for _, a := range result.Attempts {
		late := ""
		if a.Included > 0 && !a.Ahead {
			late = " (not ahead of the payment)"
		}
		fmt.Fprintf(r.Out, "    %s: %s%s\n", a.How, a.Became, late)
	}
	var ends []string
	for _, b := range result.Balances {
		text := fmt.Sprintf("%s %s", title(b.Name), dollars(b.Have))
		if !b.Have.Eq(&b.Want) {
			text += fmt.Sprintf(" (should be %s)", dollars(b.Want))
		}
		ends = append(ends, text)
	}
	fmt.Fprintf(r.Out, "\n  balances  %s\n", strings.Join(ends, " · "))
	var fees []string
	for _, hop := range result.Hops {
		if !hop.Fee.IsZero() {
			fees = append(fees, fmt.Sprintf("%s %s for %s", title(hop.From), dollars(hop.Fee), hop.Name))
		}
	}
	if len(fees) > 0 {
		fmt.Fprintf(r.Out, "  fees      %s\n", strings.Join(fees, " · "))
	}
}

func (r *run) printChecks(result *testnet.Result) {
	for _, hop := range result.Hops {
		if !hop.Certified.IsZero() {
			fmt.Fprintf(r.Out, "  check     allegro qc verify %s --network %s\n",
				shell.Word(r.qcPath(hop)), shell.Word(filepath.Join(r.Home, networkFileName)))
		}
	}
}

// dollars formats an amount of the demo's asset.
func dollars(units uint256.Int) string { return "$" + netfile.FormatAmount(units, tempo.Decimals) }

// title capitalizes a name.
func title(name string) string { return strings.ToUpper(name[:1]) + name[1:] }
