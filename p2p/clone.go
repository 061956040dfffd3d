package p2p

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/libp2p/go-libp2p/core/network"
)

// A copy of a validator's home has the same peer id, so the two cannot connect to each other. Other peers distinguish them
// by these features of the hello.
const (
	featureRun   = "run="  // followed by a random name for the process
	featureClone = "clone" // another process with the requester's peer id is connected to the responder
)

// cloneMemory is how long a clone is reported.
const cloneMemory = 10 * time.Minute

var errCloned = errors.New("the validator runs twice with the same peer id")

// Clone reports that two processes run with the home directory of one validator.
type Clone struct {
	// Key is the vote key of that validator or, if Self is set, of the validator that has reported this node as the second
	// process.
	Key  ed25519.PublicKey
	Self bool
	Text string // names the validator
	Seen time.Time
}

// clones holds the last report for each proven vote key. It is safe for concurrent use.
type clones struct {
	mu    sync.Mutex
	byKey map[voteKey]Clone
}

// Clones returns the reports of the last ten minutes, the newest first.
func (n *Node) Clones() []Clone {
	n.clones.mu.Lock()
	defer n.clones.mu.Unlock()
	maps.DeleteFunc(n.clones.byKey, func(_ voteKey, c Clone) bool { return time.Since(c.Seen) > cloneMemory })
	return slices.SortedFunc(maps.Values(n.clones.byKey), func(a, b Clone) int { return b.Seen.Compare(a.Seen) })
}

func (n *Node) reportClone(c Clone) {
	c.Seen = time.Now()
	n.clones.mu.Lock()
	n.clones.byKey[voteKey(c.Key)] = c
	n.clones.mu.Unlock()
	n.log.Errorw("a validator runs twice: stop the copy", "detail", c.Text)
}

func runOf(features []string) string {
	if i := slices.IndexFunc(features, func(f string) bool { return strings.HasPrefix(f, featureRun) && len(f) <= maxVersion }); i >= 0 {
		return features[i]
	}
	return ""
}

// isClone reports whether a hello comes from a second process of a validator whose first one still responds.
func (n *Node) isClone(ctx context.Context, id PeerID, features []string) bool {
	first, conns := n.roster.greetedConns(id)
	if run := runOf(features); len(conns) == 0 || first.member == nil || run == "" || run == first.run {
		return false
	}
	for _, conn := range conns {
		if n.probe(ctx, conn) {
			n.reportClone(Clone{Key: first.member, Text: fmt.Sprintf("%s runs twice with the same peer id; the first process is at %s", n.label(id), conn.RemoteMultiaddr())})
			return true
		}
	}
	return false
}

// checkClone returns errCloned if either side of a hello is the second process of a validator. key is the responder's.
func (n *Node) checkClone(ctx context.Context, conn network.Conn, resp *helloResponse, key ed25519.PublicKey) error {
	id := conn.RemotePeer()
	if key != nil && n.cfg.Role == RoleValidator && slices.Contains(resp.Features, featureClone) {
		n.reportClone(Clone{Key: key, Self: true, Text: n.label(id) + " reports that this validator runs twice with the same peer id"})
		return errCloned
	}
	if n.isClone(ctx, id, resp.Features) {
		return errors.Join(errCloned, wake.Sleep(ctx, probeTimeout)) // the response to its own hello must arrive first
	}
	return nil
}

// label returns a peer's name, or its id if it has none.
func (n *Node) label(id PeerID) string { return cmp.Or(n.roster.nameOf(id), id.String()) }
