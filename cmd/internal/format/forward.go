// Package format forwards to internal/format.
package format

import "github.com/allegro-p2p/allegro/internal/format"

// Row is [format.Row].
type Row = format.Row

// The functions of internal/format.
var (
	OptionalHash   = format.OptionalHash
	Plural         = format.Plural
	PrintRows      = format.PrintRows
	Number         = format.Number
	Printable      = format.Printable
	ShortPeer      = format.ShortPeer
	Or             = format.Or
	Time           = format.Time
	Millis         = format.Millis
	RFC3339        = format.RFC3339
	MicrosAsMillis = format.MicrosAsMillis
	DateMicros     = format.DateMicros
	Date           = format.Date
)
