//go:build !e2e

package suite

const e2e = false
