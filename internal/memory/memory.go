// Package memory keeps a peer's process within the memory of its container or machine.
package memory

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// target is the size up to which garbage may accumulate, however little memory is in use.
	target = 512 << 20
	// unmanaged is the memory outside Go's heap: the program, and the cache and the tables of the store.
	unmanaged = 160 << 20
)

// Available returns the limit of the process's control group or, if none can be read, the machine's memory, in bytes.
func Available() int64 {
	bytes, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err != nil {
		return math.MaxInt64 // the system does not report it
	}
	return int64(min(bytes, math.MaxInt64))
}

// limit returns Go's memory limit. A fixed one would make a peer with many connections collect garbage continuously.
func limit(inUse, available int64) int64 {
	return min(max(target, 2*inUse), max(available/10*9-unmanaged, available/2))
}

// Govern adjusts the process's memory limit until ctx ends. It returns at once if GOMEMLIMIT is set.
func Govern(ctx context.Context) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	defer debug.SetMemoryLimit(math.MaxInt64)
	available, inUse := Available(), []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	for ticks := time.Tick(time.Second); ; {
		metrics.Read(inUse)
		debug.SetMemoryLimit(limit(int64(inUse[0].Value.Uint64()+inUse[1].Value.Uint64()), available))
		select {
		case <-ticks:
		case <-ctx.Done():
			return
		}
	}
}
