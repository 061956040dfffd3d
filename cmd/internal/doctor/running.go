package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
)

// Versions checks that this program, the running peer and its neighbours all have the same version.
func Versions(p *Peer, version string) []Finding {
	const check = "version"
	var out []Finding
	if own := p.Self.Version; own != version {
		out = append(out, bad(Yellow, check, "restart the peer with this program", "the running peer has version %s, but this program has %s", own, version))
	}
	var others []string
	compared := 0
	for _, peer := range p.Peers.Peers {
		if peer.Version == nil {
			continue
		}
		compared++
		if *peer.Version != p.Self.Version {
			name := peer.PeerID
			if peer.Name != nil {
				name = *peer.Name
			}
			others = append(others, fmt.Sprintf("%s has %s", name, *peer.Version))
		}
	}
	if len(others) > 0 {
		out = append(out, bad(Yellow, check, "agree with their operators on one version", "this peer has %s, %s", p.Self.Version, strings.Join(others, ", ")))
	}
	if len(out) == 0 {
		out = append(out, green(check, "%s, like every peer that reports a version (%d)", p.Self.Version, compared))
	}
	return out
}

// Conditions converts a running peer's health conditions to findings.
func Conditions(h *document.Health) []Finding {
	var out []Finding
	for _, c := range h.Conditions {
		f := health.Finding{Severity: health.Severity(c.Severity), Text: c.Text}
		if c.Remedy != nil {
			f.Remedy = *c.Remedy
		}
		out = append(out, fromHealth(c.Name, f))
	}
	return out
}

// Query fetches the status of a running peer.
func Query(ctx context.Context, client *api.Client) (*Peer, error) {
	var p Peer
	err := errors.Join(client.Get(ctx, api.RouteSelf, "", nil, &p.Self), client.Get(ctx, api.RoutePeers, "", nil, &p.Peers),
		client.Get(ctx, api.RouteHealth, "", nil, &p.Health))
	if err == nil && p.Self.Running == nil {
		err = errors.New("the peer did not report its status: its version may differ from this command's")
	}
	if err != nil {
		return nil, err
	}
	return &p, nil
}
