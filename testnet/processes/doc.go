// Package processes runs a testnet as local processes: a development chain, validators, clients and aggregators. Each
// peer has its own home directory and is started with the allegro program, as a user would start it. The network is a
// directory:
//
//	testnet.json     the Spec and the state of the setup
//	network.toml     the network file, of which every home has a copy
//	alloc.json       the initial balances, at genesis or as transfers on an external chain
//	prometheus.json  the peers' metrics addresses, for Prometheus's file_sd_configs
//	chain/           the blocks and log of the network's own chain, if it has one
//	NAME/            a peer's home directory
//
// The processes outlive the command that started them. They are identified by the locks that they hold in their
// directories, so no unrelated process is ever stopped.
package processes
