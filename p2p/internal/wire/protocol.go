// Package wire implements the stream protocols of package p2p: their limits, their framing, and both sides of a request
// (section 3). docs/formats.md defines the messages.
//
// A stream carries one request and then one response. Each is one frame:
//
//	uint32 big-endian n ‖ n bytes, the RLP of one list, 1 <= n <= limit
//
// The requester opens the stream, sends its frame and closes its side. The responder sends its frame and closes, or resets
// the stream with libp2p's error code for "rate limited", "resource limit" or "protocol violation". Only the [Follow]
// stream stays open, and carries any number of frames in both directions.
package wire

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/libp2p/go-libp2p/core/protocol"
)

// Protocol is a stream protocol with its limits.
type Protocol struct {
	ID      protocol.ID
	Service string // name in libp2p's resource manager
	// MaxRequest and MaxResponse are the largest frames, in bytes without the header.
	MaxRequest, MaxResponse int
	// Streams limits the open streams of all peers, and PeerStreams those of one peer. A node that allows more connections
	// than Streams allows one stream per connection.
	Streams, PeerStreams int
	// Memory limits the bytes of the frames that all open streams hold, and PeerMemory those of one peer. A frame is
	// admitted while less than three fifths are in use, which is 245 submits or 150 syncs of the largest size. The decoded
	// form of a frame is several times larger and is not counted.
	Memory, PeerMemory int64
}

// MaxSyncBytes is the largest sync response.
const MaxSyncBytes = 1 << 20

// HelloV1 is the hello protocol of version 1. It only serves to recognize outdated peers.
const HelloV1 protocol.ID = "/allegro/hello/1"

var (
	// Hello frames fit 16 addresses of 256 bytes and the digests of a network file with a thousand committees.
	Hello = &Protocol{
		ID: "/allegro/hello/2", Service: "allegro.hello", MaxRequest: 64 << 10, MaxResponse: 64 << 10,
		Streams: 256, PeerStreams: 8, Memory: 4 << 20, PeerMemory: 4 << 20,
	}
	// Submit requests are tx messages, so anything that can be gossiped can be submitted. A response fits 64 certificates
	// with ten path elements (about 450 bytes each), or 64 rejections with the longest text.
	Submit = &Protocol{
		ID: "/allegro/submit/2", Service: "allegro.submit", MaxRequest: fastpay.MaxMessageSize, MaxResponse: 64 << 10,
		Streams: 1024, PeerStreams: 128, Memory: 128 << 20, PeerMemory: 32 << 20,
	}
	// Sync requests fit 256 tx ids of 33 bytes. A request may wait for 30 s while the same peer sends others.
	Sync = &Protocol{
		ID: "/allegro/sync/2", Service: "allegro.sync", MaxRequest: 16 << 10, MaxResponse: MaxSyncBytes,
		Streams: 1024, PeerStreams: 32, Memory: 256 << 20, PeerMemory: 64 << 20,
	}
	// Follow requests fit 8,192 accounts. A response fits any single item: votes take up to 36 KiB, a payment 3 KiB. A
	// peer has one stream, except while it reconnects.
	Follow = &Protocol{
		ID: "/allegro/follow/2", Service: "allegro.follow", MaxRequest: 256 << 10, MaxResponse: 256<<10 + 512,
		Streams: 1024, PeerStreams: 4, Memory: 128 << 20, PeerMemory: 32 << 20,
	}
	// Succession requests fit one proposal hash per validator, and a response fits the largest succession. Peers poll
	// constantly, but nearly all frames are a few bytes.
	Succession = &Protocol{
		ID: "/allegro/succession/2", Service: "allegro.succession", MaxRequest: 40 << 10, MaxResponse: 1 << 20,
		Streams: 256, PeerStreams: 8, Memory: 64 << 20, PeerMemory: 16 << 20,
	}
	// Cosign requests fit [fastpay.MaxList] tx ids. A validator collects signatures for one settlement batch at a time,
	// but does not wait for slow signers.
	Cosign = &Protocol{
		ID: "/allegro/cosign/2", Service: "allegro.cosign", MaxRequest: 16 << 10, MaxResponse: 1 << 10,
		Streams: 1024, PeerStreams: 32, Memory: 32 << 20, PeerMemory: 8 << 20,
	}
	// Notes frames fit a message whose lists are all full. A wallet has one request for offering keys, and up to six each
	// for sending and fetching notes.
	Notes = &Protocol{
		ID: "/allegro/notes/2", Service: "allegro.notes", MaxRequest: 64 << 10, MaxResponse: 64 << 10,
		Streams: 1024, PeerStreams: 16, Memory: 32 << 20, PeerMemory: 8 << 20,
	}

	// Address requests hold one peer id, and a response fits any record that libp2p's identify protocol carries.
	Address = &Protocol{
		ID: "/allegro/address/2", Service: "allegro.address", MaxRequest: 1 << 10, MaxResponse: 16 << 10,
		Streams: 256, PeerStreams: 8, Memory: 4 << 20, PeerMemory: 1 << 20,
	}
	// Protocols lists all stream protocols.
	Protocols = []*Protocol{Hello, Submit, Sync, Follow, Succession, Cosign, Notes, Address}
)
