// Package link provides network connections without Allegro's protocol, for benchmarks. A [Host] serves frames over the
// same transport as package p2p, which gives a baseline for the protocol's overhead. A [Wire] counts the traffic
// between peers in one process and adds latency to it.
package link
