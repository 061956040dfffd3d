// Package home manages a peer's home directory: its configuration, keys and data, and the files through which commands
// find a running peer.
//
//	config.toml   this peer's settings: role, addresses, chain node, accounts
//	network.toml  settings shared by all peers of the network
//	contacts.toml names for payees' accounts
//	keys/         p2p.key (transport), validator.key (votes), password (for keystore/)
//	keystore/     accounts in go-ethereum's keystore v3 format
//	data/         the peer's database
//	run/          node.lock, api.json and the API socket while a process runs;
//	              config.lock, held while editing config.toml; in a testnet also
//	              allegro.log
//
// A private file that other users can read is rejected. Files that root creates in a home are assigned to the home's
// owner. The package only handles files: it starts no process and opens no connection.
package home
