//go:build e2e

package devchain_test

import (
	"bytes"
	"fmt"
	"testing"
)

// A crash can leave any part of the last record. What is left of it is cut off,
// the chain goes on from the block before, and the next block takes its place.
func TestTornBlockIsCutOff(t *testing.T) {
	log := threePayments(t)
	offsets := records(t, log)
	last := offsets[len(offsets)-2]
	for size := last + 1; size < len(log); size++ {
		dir := dirWithLog(t, log[:size])
		c := start(t, storedIn(dir))
		if c.Height() != 2 {
			t.Fatalf("height %d with %d of %d bytes of block 3", c.Height(), size-last, len(log)-last)
		}
		if !bytes.Equal(readLog(t, dir), log[:last]) {
			t.Fatalf("%d bytes of block 3 are left in the log", size-last)
		}
		c.holds(c.bob, usd(7))
		hash := c.mine()
		c = c.restart()
		if head := c.header(3); head.Hash() != hash {
			t.Fatalf("block 3 is %s after it was cut off and mined again, want %s", head.Hash(), hash)
		}
		c.close()
	}
}

// A crash before the first record is complete leaves no chain that anybody
// heard of: another one may begin in its place.
func TestTornHeaderBeginsAnew(t *testing.T) {
	log := threePayments(t)
	for size := range records(t, log)[1] {
		c := start(t, storedIn(dirWithLog(t, log[:size])), withBaseFee(5))
		if c.Height() != 0 {
			t.Fatalf("height %d with %d bytes", c.Height(), size)
		}
		c.mine()
		if c = c.restart(withBaseFee(5)); c.Height() != 1 {
			t.Fatalf("height %d after going on", c.Height())
		}
		c.close()
	}
}

// Whatever byte changes, the chain says where and neither guesses nor cuts.
// Every third byte is tried, so that each field of each record is.
func TestDamageIsNamed(t *testing.T) {
	log := threePayments(t)
	offsets := records(t, log)
	for at := 0; at < len(log); at += 3 {
		broken := bytes.Clone(log)
		broken[at] ^= 0x10
		if at < len(logMagic) {
			refuses(t, broken, "is not a block log")
			continue
		}
		record := 0
		for at >= offsets[record+1] {
			record++
		}
		what := fmt.Sprintf("block %d", record)
		if record == 0 {
			what = "its header"
		}
		refuses(t, broken, fmt.Sprintf("damaged in the record at byte %d, %s", offsets[record], what), "restore it from a copy")
	}
}
