// Package narrow makes a wallet in a test follow the chain as it would in a busy network.
package narrow

import (
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
)

// Often returns a follower that narrows several blocks after each complete one, even if that was empty. It also
// skips the blocks of short outages.
func Often(f *peer.Follower) client.Follower { return often{f} }

type often struct{ *peer.Follower }

// Narrow makes each block count as if it had three outcomes too many.
func (f often) Narrow(n tempo.Narrowing) {
	n.Tolerated, n.MaxBehind = -3, 2
	f.Follower.Narrow(n)
}
