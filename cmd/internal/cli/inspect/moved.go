package inspect

import (
	"github.com/allegro-p2p/allegro/cmd/internal/vitals"
)

// Moved to package vitals.
var (
	MetricsPrefix = vitals.Prefix
	MetricsURL    = vitals.ParseURL
	SeriesFilter  = vitals.Filter
)
