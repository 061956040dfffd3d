package doctor

import "github.com/allegro-p2p/allegro/p2p/netfile"

// Limits returns a warning for each setting of the network file that is unsafe on a real chain.
func Limits(f *netfile.File) []Finding {
	var findings []Finding
	for _, risk := range f.Risks() {
		findings = append(findings, bad(Yellow, "limits", risk.Remedy, "%s", risk.Text))
	}
	return findings
}
