//go:build e2e

package devchain_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// The log format, as blocklog.go defines it.
const (
	logMagic   = "allegro devchain blocks 1\n"
	frameBytes = 16
)

func logFile(dir string) string { return filepath.Join(dir, "blocks") }

func readLog(t testing.TB, dir string) []byte {
	t.Helper()
	data, err := os.ReadFile(logFile(dir))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// dirWithLog returns a new directory that contains a log.
func dirWithLog(t testing.TB, log []byte) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(logFile(dir), log, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// records returns the offset of each record of a log, followed by the log's length.
func records(t testing.TB, log []byte) (offsets []int) {
	t.Helper()
	at := len(logMagic)
	for at < len(log) {
		offsets = append(offsets, at)
		at += frameBytes + int(binary.BigEndian.Uint64(log[at:]))
	}
	if at != len(log) || !bytes.HasPrefix(log, []byte(logMagic)) {
		t.Fatalf("the log of %d bytes has records at %v", len(log), offsets)
	}
	return append(offsets, at)
}

// frame returns a record with its length and checksums.
func frame(t testing.TB, record any) []byte {
	t.Helper()
	payload, err := rlp.EncodeToBytes(record)
	if err != nil {
		t.Fatal(err)
	}
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	out := binary.BigEndian.AppendUint64(nil, uint64(len(payload)))
	out = binary.BigEndian.AppendUint32(out, crc32.Checksum(payload, castagnoli))
	out = binary.BigEndian.AppendUint32(out, crc32.Checksum(out, castagnoli))
	return append(out, payload...)
}

// threePayments returns the log of a chain with three blocks of one payment
// each.
func threePayments(t testing.TB) []byte {
	t.Helper()
	dir := t.TempDir()
	c := start(t, storedIn(dir))
	for nonce := range uint64(3) {
		c.send(c.sign(draft(nonce, pay(c.bob, usd(1))), c.alice))
		c.mine()
	}
	c.close()
	return readLog(t, dir)
}

// refuses checks that a log is rejected with the given texts and left unchanged.
func refuses(t testing.TB, log []byte, texts ...string) {
	t.Helper()
	dir := dirWithLog(t, log)
	err := openError(t, storedIn(dir))
	if err == nil {
		t.Fatalf("the log was accepted, expected error: %s", strings.Join(texts, ", "))
	}
	for _, want := range append(texts, logFile(dir)) {
		if !strings.Contains(err.Error(), want) {
			t.Fatalf("the error does not contain %q: %v", want, err)
		}
	}
	if !bytes.Equal(readLog(t, dir), log) {
		t.Fatal("a log that is refused was changed")
	}
}

// A log with valid checksums but invalid blocks is rejected too.
func TestFalseBlocksAreRefused(t *testing.T) {
	log := threePayments(t)
	offsets := records(t, log)
	refuses(t, append(bytes.Clone(log[:offsets[2]]), log[offsets[3]:]...), "block 2", "replays to hash", "another version of this program")

	type header struct {
		ChainID, BaseFee, Seconds, Nanos uint64
		Genesis                          common.Hash
		Alloc                            []struct{}
	}
	genesis := frame(t, header{ChainID: 31337, Seconds: uint64(genesisTime.Unix()), Genesis: common.Hash{1}})
	dir := dirWithLog(t, append([]byte(logMagic), genesis...))
	err := openError(t, storedIn(dir), func(cfg *devchain.Config) { cfg.Alloc = nil })
	if err == nil || !strings.Contains(err.Error(), "block 0 of "+logFile(dir)+" replays to hash") {
		t.Errorf("another genesis block: %v", err)
	}

	type write struct {
		Contract    common.Address
		Slot, Value common.Hash
	}
	type record struct {
		Hash         common.Hash
		Time         uint64
		Transactions [][]byte
		Writes       []write
	}
	c := start(t)
	creation := c.sign(&tx76.Transaction{ChainID: 31337, Gas: 1_000_000, Calls: []tx76.Call{{}}, NonceKey: laneKey}, c.carol).Encode()
	for want, bad := range map[string]any{
		"transaction 1 of block 4": record{Transactions: [][]byte{c.sign(draft(0, pay(c.bob, usd(1))), c.bob).Encode(), {0x76}}},
		"contract creation":        record{Transactions: [][]byte{creation}},
		"block 4 of":               record{Time: uint64(genesisTime.Unix()) + 9, Writes: []write{{Contract: common.Address{1}}}},
		"rlp: expected":            "no block",
	} {
		refuses(t, append(bytes.Clone(log), frame(t, bad)...), want)
	}
}

// A file that is not a block log is not overwritten.
func TestForeignFileIsRefused(t *testing.T) {
	refuses(t, []byte("minutes of the meeting"), "use another directory")
	file := logFile(dirWithLog(t, nil))
	if err := openError(t, storedIn(file)); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("a file as directory: %v", err)
	}
}

// Only one chain can use a directory, until it is closed or fails to start.
func TestFolderInUse(t *testing.T) {
	dir := t.TempDir()
	c := start(t, storedIn(dir))
	c.mine()
	err := openError(t, storedIn(dir))
	if !errors.Is(err, devchain.ErrInUse) || !strings.Contains(err.Error(), dir) {
		t.Errorf("a second chain: %v", err)
	}
	c.mine() // the rejected chain did not release the lock
	c.close()
	if err := openError(t, storedIn(dir), withBaseFee(1)); err == nil || errors.Is(err, devchain.ErrInUse) {
		t.Errorf("another base fee: %v", err)
	}
	if c = start(t, storedIn(dir)); c.Height() != 2 {
		t.Errorf("height %d", c.Height())
	}
}

// A block that cannot be written is not published, and no further block is produced. The next start determines the
// log's content.
func TestUnwritableBlockIsNotServed(t *testing.T) {
	c := start(t, storedIn(t.TempDir()))
	c.mine()
	if err := c.BreakLog(); err != nil {
		t.Fatal(err)
	}
	hash := c.send(c.sign(draft(0, pay(c.bob, usd(1))), c.alice))
	for range 2 {
		if _, err := c.Mine(); err == nil || !strings.Contains(err.Error(), "cannot write record 2 of") {
			t.Fatalf("mining without a log: %v", err)
		}
	}
	if c.Height() != 1 {
		t.Errorf("height %d", c.Height())
	}
	c.missing(hash)
	c = c.restart()
	c.missing(hash)
	c.send(c.sign(draft(0, pay(c.bob, usd(1))), c.alice))
	c.mine()
	c.status(hash, 1)
}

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
