package replica

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// maxLocated limits the peers that Locate queries.
const maxLocated = 64

// Asked is one peer's response to [Replica.Locate].
type Asked struct {
	Peer p2p.PeerInfo
	Held bool  // the peer returned the payment
	Err  error // why the request failed
}

// Locate requests a payment from all connected peers, even after one has returned it, and stores the responses. It
// returns one result per queried peer, validators first.
func (r *Replica) Locate(ctx context.Context, network Network, id fastpay.ID) []Asked {
	peers := Greeted(network)
	return parallel(min(len(peers), maxLocated), func(i int) Asked {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		resp, err := r.fetch(ctx, network, peers[i], kindIDs, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: []fastpay.ID{id}})
		return Asked{Peer: peers[i], Held: len(resp.Items) > 0, Err: err}
	})
}
