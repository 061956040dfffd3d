package dev

import (
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
)

// Moved to package localchain.
type Allocation = localchain.Allocation

// Moved to package localchain.
var (
	Fund      = localchain.Fund
	ReadAlloc = localchain.ReadAlloc
)
