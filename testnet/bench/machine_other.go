//go:build !linux

package bench

// processorName returns "", because the name is only read on Linux.
func processorName() string { return "" }
