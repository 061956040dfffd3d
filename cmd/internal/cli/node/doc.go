// Package node implements the commands that create, configure, run and diagnose a peer.
package node
