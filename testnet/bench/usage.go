package bench

import (
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/prometheus/client_golang/prometheus"
)

// Usage is the peers' resource usage.
type Usage struct {
	CPU       time.Duration
	Allocated uint64 // bytes, including freed ones
	Sent      uint64 // bytes between peers that this process can observe
	Messages  uint64 // that carried these bytes
	Syncs     uint64 // of the validators' journals
	Votes     uint64
	Batches   uint64 // of votes, each with one signature
	// LocalCPU is the part of CPU that this process has used, and ValidatorCPU that of the validators that run as processes.
	LocalCPU, ValidatorCPU time.Duration
}

// since returns the usage since an earlier reading.
func (u Usage) since(before Usage) Usage {
	return Usage{
		u.CPU - before.CPU, u.Allocated - before.Allocated, u.Sent - before.Sent, u.Messages - before.Messages, u.Syncs - before.Syncs,
		u.Votes - before.Votes, u.Batches - before.Batches, u.LocalCPU - before.LocalCPU, u.ValidatorCPU - before.ValidatorCPU,
	}
}

// batch returns the mean number of votes per signature, at least 1.
func (u *Usage) batch() float64 { return max(float64(u.Votes)/float64(max(u.Batches, 1)), 1) }

// The metrics that Usage sums. Only peers that run as processes export the first two.
const (
	cpuSeries   = "process_cpu_seconds_total"
	allocSeries = "go_memstats_alloc_bytes_total"
	syncSeries  = "allegro_journal_sync_seconds"
	batchSeries = "allegro_validator_batch_votes"
)

// usage reads this process's usage and the peers' metrics.
func (n *Network) usage() (Usage, error) {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	u := Usage{CPU: processTime(), Allocated: memory.TotalAlloc}
	u.LocalCPU = u.CPU
	u.Sent, u.Messages = n.wire.Sent()
	if n.net == nil {
		return u, nil // an existing network, whose metrics are not available
	}
	for _, p := range n.net.Peers {
		if err := u.add(p.Registry); err != nil {
			return u, fmt.Errorf("metrics of %s: %w", p.Name, err)
		}
	}
	for _, r := range n.remotes {
		before := u.CPU
		if err := u.add(r); err != nil {
			return u, fmt.Errorf("metrics at %s: %w", r.url, err)
		}
		if r.role == p2p.RoleValidator {
			u.ValidatorCPU += u.CPU - before
		}
	}
	return u, nil
}

// collect frees all garbage and returns its memory to the operating system. Each measurement starts with it. Otherwise the
// collector's goal would remain a multiple of the previous network's heap, and the measurement would allocate from new pages
// throughout, each of which costs a page fault.
func collect() {
	runtime.GC()
	debug.FreeOSMemory() // also frees finalized objects, and leaves an idle peer no memory to return later
}

// heap returns the bytes in use after a garbage collection.
func heap() uint64 {
	var memory runtime.MemStats
	collect()
	runtime.ReadMemStats(&memory)
	return memory.HeapAlloc
}

// heapSamples is the length of [Result.Heaps].
const heapSamples = 10

// liveHeap returns the bytes that the last garbage collection found in use, without the benchmark's records of a run.
func (n *Network) liveHeap(r *run) uint64 {
	r.mu.Lock()
	own := uintptr(cap(r.records)) * reflect.TypeFor[record]().Size()
	r.mu.Unlock()
	for _, l := range n.listeners {
		l.mu.Lock()
		own += uintptr(cap(l.received)) * reflect.TypeFor[notification]().Size()
		l.mu.Unlock()
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	live := sample[0].Value.Uint64()
	return live - min(live, uint64(own))
}

// add adds one peer's metrics.
func (u *Usage) add(peer prometheus.Gatherer) error {
	families, err := peer.Gather()
	if err != nil {
		return err
	}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			switch name := f.GetName(); {
			case name == cpuSeries:
				u.CPU += time.Duration(m.GetCounter().GetValue() * float64(time.Second))
			case name == allocSeries:
				u.Allocated += uint64(m.GetCounter().GetValue())
			case name == syncSeries:
				u.Syncs += m.GetHistogram().GetSampleCount()
			case name == batchSeries:
				u.Votes += uint64(m.GetHistogram().GetSampleSum())
				u.Batches += m.GetHistogram().GetSampleCount()
			}
		}
	}
	return nil
}
