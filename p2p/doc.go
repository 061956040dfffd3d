// Package p2p is Allegro's network layer, built on libp2p. It decodes and verifies other peers' messages, passes them
// to a role (validator, client or aggregator) as values of package fastpay, and sends the role's messages. Section
// numbers in comments refer to docs/spec.md.
//
// A [Node] is one peer. It gossips on four topics per committee and uses seven stream protocols:
//
//	/allegro/2/<8 hex>/{tx,cert,head,evidence}   gossip, verified before it is forwarded
//	/allegro/hello/2                             handshake: role, network file and proof of a vote key
//	/allegro/submit/2                            sends payments to a validator; returns votes or rejections
//	/allegro/sync/2                              fetches payments and votes that gossip missed
//	/allegro/follow/2                            subscribes a wallet to its accounts; stays open
//	/allegro/succession/2                        fetches later committees and proposals for the next one
//	/allegro/cosign/2                            collects signatures of a vault's settlement batch
//	/allegro/notes/2                             stores and fetches encrypted payment notes
//
// Gossip is best effort: the first messages after a join can be lost, and full queues drop messages. The submit stream
// is the reliable path for a payment, and the sync stream for everything else.
//
// A wallet is a client whose [Sink] is a [NewsSink]. It receives only the payments and votes of the accounts that it
// subscribes to with [Node.Follow]. All other nodes are full peers, which receive all gossip.
//
// The role provides a [Sink] for gossip and a [Responder] for streams. Both are called concurrently and receive only
// verified values. [fastpay.Classify] decides whether a Sink's error penalizes the sender.
package p2p
