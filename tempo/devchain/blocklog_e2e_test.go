//go:build e2e

package devchain_test

import (
	"bytes"
	"fmt"
	"testing"
)

// A crash can leave any prefix of the last record. The chain truncates it, resumes from the previous block, and writes
// the next block in its place.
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

// A crash before the header record is complete has published nothing, so a new chain may start in the directory.
func TestTornHeaderStartsANewLog(t *testing.T) {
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

// For any corrupted byte the chain reports the position, and neither guesses nor truncates. Trying every third byte
// covers each field of each record.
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
