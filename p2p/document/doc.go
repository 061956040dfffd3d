// Package document defines the JSON responses that describe a peer's state, such as a payment, a balance, a committee
// or the list of peers. The local API, the commands and the aggregator's HTTP API all use them, so each object has one
// format.
//
// Amounts, heights, sequence numbers and *_unix_micros fields are decimal strings, hashes and keys are 0x-hex, and
// unknown values are null. Package netfile defines the text forms of addresses and keys.
package document
