package p2p

import (
	"crypto/ed25519"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/rlp"
)

// Lack is a duty that a validator currently cannot perform. Validators send theirs with each Head, because nothing else
// reveals that a connected validator is not voting.
type Lack string

const (
	LackVotes Lack = "vote"   // it does not vote, for a reason other than a normal start
	LackFees  Lack = "settle" // its sponsor cannot pay the chain fee of a payment
)

const (
	// maxLacks and maxLack limit the number and length of a validator's Lack values. Later versions may add values.
	maxLacks = 16
	maxLack  = 32
)

// lacks holds the Lack values that validators report. It is safe for concurrent use.
type lacks struct {
	peerOf func(ed25519.PublicKey) (PeerID, bool) // returns the connected peer that has proved a vote key

	mu    sync.Mutex
	own   []Lack
	byKey map[voteKey][]Lack // only keys of known committees
}

// Lacks sets the duties that this validator cannot perform. They are sent with its next Head.
func (n *Node) Lacks(all ...Lack) {
	if n.gossip.lacks.set(all) {
		n.changes.Notify()
	}
}

// set stores this validator's values and reports whether they changed.
func (l *lacks) set(own []Lack) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	news := !slices.Equal(l.own, own)
	l.own = own
	return news
}

func (l *lacks) getOwn() []Lack {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.own
}

func (l *lacks) get(key ed25519.PublicKey) []Lack {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byKey[voteKey(key)]
}

// record stores the values that came with a verified Head, and reports whether they changed. They are not signed, so
// they count only if the validator sent the message directly.
func (l *lacks) record(c *fastpay.Committee, from PeerID, head []byte, extra []Lack) bool {
	signer, err := signerOf(head)
	if err != nil || signer >= uint64(c.Len()) {
		return false // not a Head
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

// signerOf returns the signer index of an encoded Head: [chain_id, committee_id, signer_index, …].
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

// decodeLacks decodes a list of strings. It ignores other data, which may come from a later version.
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

// Votes reports whether the validator is reachable and voting.
func (m *MemberInfo) Votes() bool { return m.Reached() && !slices.Contains(m.Lacks, LackVotes) }

// operational reports whether the validator is voting and can pay chain fees.
func (m *MemberInfo) operational() bool { return m.Reached() && !refusesPayments(m.Lacks) }

// refusesPayments reports whether a validator with these lacks gives no votes. It votes only for payments that it can settle.
func refusesPayments(lacks []Lack) bool {
	return slices.Contains(lacks, LackVotes) || slices.Contains(lacks, LackFees)
}
