package peer

import (
	"strings"

	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
)

// loadMoved returns the stored addresses of validators that have moved, by peer id.
func (p *Peer) loadMoved() (map[p2p.PeerID][]string, error) {
	moved := make(map[p2p.PeerID][]string)
	return moved, p.Store.Each([]byte(storekey.PeerAddresses), func(key, value []byte) error {
		moved[p2p.PeerID(key[len(storekey.PeerAddresses):])] = strings.Fields(string(value))
		return nil
	})
}

// saveMove stores a validator's addresses, so that the next run finds it even if all others have moved too.
func (p *Peer) saveMove(id p2p.PeerID, addrs []string) error {
	return p.Store.Put(map[string][]byte{storekey.PeerAddresses + string(id): []byte(strings.Join(addrs, " "))}, true)
}
