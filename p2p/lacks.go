package p2p

import (
	"crypto/ed25519"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/rlp"
)

// Lack is something that a member of a committee is there for and cannot do. Members tell theirs
// beside each Head: nothing else shows that one which is connected gives no votes.
type Lack string

const (
	LackVotes Lack = "vote"   // it has stopped signing, abstains, or recovers for long
	LackFees  Lack = "settle" // its sponsor's account cannot pay for a payment
)

const (
	// maxLacks and maxLack bound what a member may tell: later versions may know more.
	maxLacks = 16
	maxLack  = 32
)

// lacks are what members say that they cannot do. Safe for concurrent use.
type lacks struct {
	peerOf func(ed25519.PublicKey) (PeerID, bool) // the connected peer that has proved a vote key

	mu    sync.Mutex
	own   []Lack
	byKey map[voteKey][]Lack // by members of the network's committees
}

// Lacks says what this member cannot do from now on. It is told with the next Head.
func (n *Node) Lacks(all ...Lack) {
	if n.gossip.lacks.set(all) {
		n.changes.Notify()
	}
}

// set notes what this member cannot do, and reports whether that is news.
func (l *lacks) set(own []Lack) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	news := !slices.Equal(l.own, own)
	l.own = own
	return news
}

// told is what stands beside a Head of this node.
func (l *lacks) getOwn() []Lack {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.own
}

// by returns what a member last said of itself.
func (l *lacks) get(key ed25519.PublicKey) []Lack {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byKey[voteKey(key)]
}

// hear takes what stands beside a member's Head, which has been verified. It is not signed, so
// it counts only if it comes from the member itself, and not from somebody who passes it on.
// It reports whether that is news.
func (l *lacks) record(c *fastpay.Committee, from PeerID, head []byte, extra []Lack) bool {
	signer, err := signerOf(head)
	if err != nil || signer >= uint64(c.Len()) {
		return false // it is no Head then
	}
	key := c.Key(int(signer))
	if peer, ok := l.peerOf(key); !ok || peer != from {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	news := !slices.Equal(l.byKey[voteKey(key)], extra)
	l.byKey[voteKey(key)] = extra
	return news
}

// signerOf reads whose Head it is: [chain_id, committee_id, signer_index, …].
func signerOf(head []byte) (signer uint64, err error) {
	rest, _, err := rlp.SplitList(head)
	for range 2 {
		if err == nil {
			_, _, rest, err = rlp.Split(rest)
		}
	}
	if err == nil {
		signer, _, err = rlp.SplitUint64(rest)
	}
	return signer, err
}

// decodeLacks reads a list of words. What is no such list says nothing: it may be of a later
// version.
func decodeLacks(data []byte) (out []Lack) {
	words, _, err := rlp.SplitList(data)
	for err == nil && len(words) > 0 && len(out) < maxLacks {
		var word []byte
		if word, words, err = rlp.SplitString(words); err == nil && len(word) <= maxLack {
			out = append(out, Lack(printable(string(word))))
		}
	}
	return out
}

// Votes reports whether the member is reached and gives votes.
func (m *MemberInfo) Votes() bool { return m.Reached() && !slices.Contains(m.Lacks, LackVotes) }

// works reports whether the member does all that it is there for: others can lean on it.
func (m *MemberInfo) operational() bool { return m.Votes() && !slices.Contains(m.Lacks, LackFees) }
