// Package netfile reads and writes network.toml, the file that all peers of a network share. It defines the chain, the
// assets, the fees and limits, and the committees with their members' names, keys and addresses. A peer's own settings,
// such as its node's URL and its keys, are not in it.
//
// [Load] and [Parse] return a fully validated [File], whose [File.Rules], [File.Digest] and lookups need no further
// checks. [New] starts the file of a new network. Two peers can work together if their digests are equal. The digest
// does not cover names and addresses, so those can change while the network runs.
//
// Section numbers in comments refer to docs/spec.md.
package netfile
