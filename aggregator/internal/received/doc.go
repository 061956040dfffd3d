// Package received adds up the ordinary Tempo transfers that have reached an account with a note, for the
// page of a payment request. Anybody may ask, so it remembers how far it has read and bounds what it asks of
// the chain's node.
package received
