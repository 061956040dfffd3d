// Package signer keeps a validator's vote key in another process, which may run on another host.
//
// A [Guard] holds the key and a durable record of its votes, and signs no vote that conflicts with an earlier one. [Serve]
// offers it to one validator, which uses a [Client] as its [validator.Signer]. The two authenticate each other with TLS:
// the validator with its transport key, and the signer with the vote key, so the signer's peer id names the vote key.
//
// The guard does not read the chain. A compromised validator can therefore obtain votes for unfunded payments while it has
// access, but it cannot equivocate or copy the key. docs/formats.md defines the protocol.
package signer
