// Package request encodes a payment request as a URI that fits into a QR code. The URI holds the payee, the amount and
// token, the network, an expiry and peers to connect to. The package has no clock and opens no connections. The
// format is defined in docs/formats.md under "Payment request", and testdata has its test vectors.
package request
