// Package tracing records payments as OpenTelemetry spans.
//
// All spans of one payment, from any peer, belong to one trace, whose id is the first 16 bytes of the payment's id. So
// no trace context is sent over the network or has to be trusted, and a payment's id is enough to find its trace. A
// sampler that uses the ratio of trace ids selects the same payments at every peer.
//
// The package depends only on payment ids. It does not create or configure exporters.
package tracing
