package p2p

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/stretchr/testify/require"
)

// The specification must state this package's protocols, sizes, deadlines, rates and reset codes.
func TestSpecificationHasTheNumbers(t *testing.T) {
	var spec string
	for _, page := range []string{"../docs/spec.md", "../docs/formats.md"} {
		data, err := os.ReadFile(page)
		require.NoError(t, err)
		spec += strings.Join(strings.Fields(string(data)), " ")
	}
	l := DefaultLimits(RoleValidator)
	says := func(want string) {
		t.Helper()
		if !strings.Contains(spec, want) {
			t.Errorf("the specification does not contain %q", want)
		}
	}
	seconds := func(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + " s" }
	for _, row := range []struct {
		protocol *wire.Protocol
		deadline string
		rate     Rate
	}{
		{wire.Hello, seconds(l.HelloTimeout), l.HelloRate},
		{wire.Submit, seconds(l.SubmitTimeout), l.SubmitRate},
		{wire.Sync, seconds(l.SyncTimeout) + " plus the requested wait", l.SyncRate},
		{wire.Notes, seconds(notesTimeout), notesRate},
	} {
		p := row.protocol
		says(fmt.Sprintf("| `%s` | %s | %s | %s | %g/s, burst %s | %s, %s | %d MiB, %d MiB |",
			p.ID, grouped(p.MaxRequest), grouped(p.MaxResponse), row.deadline, float64(row.rate.PerSecond), grouped(row.rate.Burst),
			grouped(p.Streams), grouped(p.PeerStreams), p.Memory>>20, p.PeerMemory>>20))
	}
	says(fmt.Sprintf("| `%s` | %s | %s | none: it stays open | – | %s, %s | %d MiB, %d MiB |", wire.Follow.ID, grouped(wire.Follow.MaxRequest), grouped(wire.Follow.MaxResponse),
		grouped(wire.Follow.Streams), grouped(wire.Follow.PeerStreams), wire.Follow.Memory>>20, wire.Follow.PeerMemory>>20))
	open := gossip.Params(gossip.LargeCommittee + 1)
	for _, want := range []string{
		fmt.Sprintf("%#x: no capacity;", int(network.StreamResourceLimitExceeded)),
		fmt.Sprintf("%#x: rate limit;", int(network.StreamRateLimited)),
		fmt.Sprintf("%#x: protocol violation.", int(network.StreamProtocolViolation)),
		fmt.Sprintf("%#x: the responder is stopping.", int(network.StreamShutdown)),
		fmt.Sprintf("A stopping node lets open submits finish for %s.", seconds(l.DrainTimeout)),
		fmt.Sprintf("`version`: 1 to %d bytes", maxVersion),
		fmt.Sprintf("at most %d binary multiaddrs of at most %d bytes", maxHelloAddrs, maxAddrBytes),
		fmt.Sprintf("`code` has 1 to %d bytes (4.6), `text` at most %d", maxRejectCode, maxRejectText),
		fmt.Sprintf("`limit` is 1 to %d where it is used, 1 to %s for names", MaxSyncItems, grouped(MaxSyncNames)),
		fmt.Sprintf("up to %d accounts, cursor, limit", MaxSyncAccounts),
		fmt.Sprintf("%#x: unknown kind of request.", int(wire.UnknownKindCode)),
		fmt.Sprintf("others, of 1 to %d bytes", maxRole),
		fmt.Sprintf("`file` is the whole file. At most %s.", grouped(maxParts)),
		fmt.Sprintf("%s subscribed accounts per wallet and %s in all", grouped(maxAccounts), grouped(maxTotalAccounts)),
		fmt.Sprintf("%s payments or %d MiB queued for a wallet", grouped(maxQueued), maxQueuedBytes>>20),
		fmt.Sprintf("since | cursor, limit, wait_seconds <= %d |", MaxSyncWait/time.Second),
		fmt.Sprintf("A cursor has at most %d bytes", MaxSyncCursor),
		fmt.Sprintf("and %d refusals; `stage` has at most %d bytes", maxSyncRejects, maxStage),
		fmt.Sprintf("Duplicates are dropped for %s.", seconds(gossip.SeenTTL)),
		fmt.Sprintf("heartbeat is %d ms. Up to %d members", gossip.Heartbeat/time.Millisecond, gossip.LargeCommittee),
		fmt.Sprintf("above that they are %d, %d, %d, %d. Messages are advertised for %d heartbeats and served for %d.",
			open.D, open.Dlo, open.Dhi, open.Dlazy, gossip.HistoryGossip, gossip.History),
		fmt.Sprintf("excess over %d costs its square times %d", gossip.BehaviourThreshold, -gossip.BehaviourWeight),
		fmt.Sprintf("Below %d a peer gets no IHAVE, below %d no published messages, and below %d it is ignored",
			gossip.GossipThreshold, gossip.PublishThreshold, gossip.GraylistThreshold),
		fmt.Sprintf("retries after %s, doubling to %s", seconds(l.RedialMin), seconds(l.RedialMax)),
		fmt.Sprintf("%d topics per subscription message", gossip.MaxSubscriptions),
		fmt.Sprintf("for each %d KiB of an eighth of the memory, at most half of the file descriptors, and %d at clients. One address may have %d, or a %dth of all.",
			transport.ConnMemory>>10, DefaultLimits(RoleClient).ConnHigh, transport.ConnsPerIP, transport.IPShare),
		fmt.Sprintf("at most %s refusals are remembered", grouped(maxBans)),
	} {
		says(want)
	}
	for kind, name := range map[SyncKind]string{
		SyncIDs: "by tx id", SyncLane: "by lane", SyncAccount: "by account", SyncSince: "since", SyncDigests: "digests", SyncBucket: "by bucket",
		SyncNames: "names", SyncBucketNames: "bucket names",
	} {
		says(fmt.Sprintf("| %d %s |", kind, name))
	}
	for kind := range gossip.Kind(gossip.Kinds) {
		says("| `" + kind.String() + "` | ")
	}
}

// grouped formats a number with thousands separators, as the specification does.
func grouped(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
