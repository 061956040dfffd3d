// Package inspect implements the commands that query a peer: tx, why, peers, pubsub, top, metrics and wait.
package inspect
