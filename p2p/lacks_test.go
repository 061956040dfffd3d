package p2p

import (
	"crypto/ed25519"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/stretchr/testify/require"
)

// Lack values come after the fields that older peers read, and count only if the validator sends them directly.
func TestLacksAreTheMembersOwn(t *testing.T) {
	c, err := fastpay.NewCommittee(31337, 1, 0, 100, fastpay.PaymentLane, []fastpay.Member{{Key: [32]byte{1}, Weight: 1}, {Key: [32]byte{2}, Weight: 1}})
	require.NoError(t, err)
	l := &lacks{byKey: make(map[voteKey][]Lack), peerOf: func(key ed25519.PublicKey) (PeerID, bool) { return PeerID(key[:1]), true }}
	head, err := rlp.EncodeToBytes([]any{uint64(31337), common.Hash{}, uint64(1), uint64(7)})
	require.NoError(t, err)

	value, reached, extra, err := gossip.SplitPayload(gossip.EncodePayload(head, 2, LackVotes, LackFees))
	require.NoError(t, err)
	require.Equal(t, head, value)
	require.EqualValues(t, 2, reached)
	require.False(t, l.record(c, "\x01", value, decodeLacks(extra)), "relayed by another validator")
	require.Empty(t, l.get(c.Key(1)))
	require.True(t, l.record(c, "\x02", value, decodeLacks(extra)))
	require.Equal(t, []Lack{LackVotes, LackFees}, l.get(c.Key(1)))
	require.False(t, l.record(c, "\x02", value, decodeLacks(extra)), "it is known")

	value, _, extra, err = gossip.SplitPayload(gossip.EncodePayload[Lack](head, 2)) // as sent by an older validator
	require.NoError(t, err)
	require.Empty(t, extra)
	require.True(t, l.record(c, "\x02", value, decodeLacks(extra)))
	require.Empty(t, l.get(c.Key(1)))
}

// Excess and malformed values are dropped.
func TestLacksAreBounded(t *testing.T) {
	list := func(words ...Lack) []byte {
		data, err := rlp.EncodeToBytes(words)
		require.NoError(t, err)
		return data
	}
	require.Len(t, decodeLacks(list(make([]Lack, 100)...)), maxLacks)
	require.Equal(t, []Lack{"dance"}, decodeLacks(list(Lack(strings.Repeat("x", 33)), "dance")))
	for _, other := range [][]byte{nil, {0x05}, {0xc2, 0xff}, []byte("text")} {
		require.Empty(t, decodeLacks(other))
	}
}
