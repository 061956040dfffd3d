// Package aggregator implements a peer that mirrors the network's payments and votes. It verifies them, stores them
// (package archive), and serves them to other peers by sync and to other clients over HTTP (package httpapi).
//
// An aggregator is optional and untrusted: recipients can verify everything that it serves. The package must not import
// validator or client.
package aggregator
