package fair

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func source(address string) Source { return SourceOf(netip.MustParseAddr(address)) }

func TestSourceOf(t *testing.T) {
	require.Equal(t, source("192.0.2.1"), source("::ffff:192.0.2.1"))
	require.NotEqual(t, source("192.0.2.1"), source("192.0.2.2"))
	require.Equal(t, source("2001:db8::1"), source("2001:db8::2:1"))
	require.NotEqual(t, source("2001:db8::1"), source("2001:db8:0:1::1"))
	require.Equal(t, []Source{Local, Local, Local}, []Source{source("127.0.0.1"), source("::1"), SourceOf(netip.Addr{})})
	require.NotEqual(t, Local, source("127.0.0.2"))
}

func TestPoolLimitsEachSourceAndAllTogether(t *testing.T) {
	p, a := NewPool(5, 2), source("192.0.2.1")
	takeAll := func(s Source) (units int) {
		for p.Take(s, 1) {
			units++
		}
		return units
	}
	require.Equal(t, 2, takeAll(a))
	require.Equal(t, 3, takeAll(Local))
	p.Release(a, 2)
	require.NotContains(t, p.held, a)
	require.Equal(t, 2, takeAll(source("192.0.2.2")))
}
