// Package gossip adapts gossipsub to Allegro: topic names, message ids and payloads, mesh and score parameters, and a
// tracer that exports pubsub's events as metrics. Package p2p verifies the messages.
package gossip

import (
	"crypto/sha256"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"

	"github.com/ethereum/go-ethereum/common"
)

// Kind is the type of message that a topic carries.
type Kind uint8

const (
	Tx       Kind = iota // lists of payments
	Cert                 // vote batches
	Head                 // validators' views of the chain
	Evidence             // proofs of equivocation
	Kinds    = 4
)

var kindNames = [Kinds]string{"tx", "cert", "head", "evidence"}

// String returns the last part of the topic's name, which is also its label in metrics.
func (k Kind) String() string { return kindNames[k] }

// ForQuorum reports whether the topic carries payments or votes, the two that a quorum requires. Wallets receive theirs on
// the follow stream instead.
func (k Kind) ForQuorum() bool { return k == Tx || k == Cert }

// TopicName returns the name of a committee's topic: /allegro/2/<8 hex>/{tx,cert,head,evidence} (section 3).
func TopicName(committeeID common.Hash, kind Kind) string {
	return fastpay.TopicPrefix(committeeID) + "/" + kind.String()
}

// ParseTopic returns the committee prefix and the kind of a topic. It accepts only names that TopicName can return.
func ParseTopic(name string) (prefix string, kind Kind, ok bool) {
	const root, hexDigits = "/allegro/2/", 8
	slash := len(root) + hexDigits
	if len(name) <= slash || name[:len(root)] != root || name[slash] != '/' {
		return "", 0, false
	}
	if strings.Trim(name[len(root):slash], "0123456789abcdef") != "" {
		return "", 0, false
	}
	for kind := range Kind(Kinds) {
		if name[slash+1:] == kind.String() {
			return name[:slash], kind, true
		}
	}
	return "", 0, false
}

// MessageIDLen is the length of a message id. It resists deliberate collisions, and makes each IHAVE a third smaller
// than a full hash would.
const MessageIDLen = 20

// MessageID returns the first 20 bytes of SHA-256(byte(len(topic)) ‖ topic ‖ data), because messages have no author or
// sequence number (section 3). The topic is included so that a message in one topic cannot mark a message in another as
// seen.
func MessageID(m *pb.Message) string {
	topic := m.GetTopic()
	h := sha256.New()
	h.Write([]byte{byte(len(topic))})
	h.Write([]byte(topic))
	h.Write(m.GetData())
	return string(h.Sum(nil)[:MessageIDLen])
}
