package memory

import (
	"runtime/debug"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestLimitFollowsTheUseAndRespectsTheContainer(t *testing.T) {
	for _, mib := range []struct{ inUse, available, want int64 }{{50, 16_000, 512}, {1_000, 16_000, 2_000}, {1_000, 2_000, 1_640}, {50, 200, 100}} {
		require.Equal(t, mib.want<<20, limit(mib.inUse<<20, mib.available<<20))
	}
}

func TestGovernSetsTheLimit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	synctest.Test(t, func(t *testing.T) {
		go Govern(t.Context())
		synctest.Wait()
		require.Equal(t, limit(0, Available()), debug.SetMemoryLimit(-1))
	})
}
