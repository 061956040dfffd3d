package devchain

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/gofrs/flock"
)

// ErrInUse is returned by New if another chain, in this process or another, is using Config.Dir.
var ErrInUse = errors.New("devchain: directory is in use by another chain")

// Files in Config.Dir.
const (
	logName  = "blocks"
	lockName = "lock"
)

// Files returns the paths of the files that a chain stores in dir. See Config.Dir.
func Files(dir string) []string {
	return []string{filepath.Join(dir, logName), filepath.Join(dir, lockName)}
}

// logMagic is the prefix of a block log. The number is the format version.
const logMagic = "allegro devchain blocks 1\n"

// frameBytes is the size of the frame before each record: the record's length (8 bytes), its checksum (4), and the
// checksum of those 12 bytes (4), all big-endian. The second checksum distinguishes a corrupt length from a record that
// a crash truncated.
const frameBytes = 16

var checksums = crc32.MakeTable(crc32.Castagnoli)

// blockLog is the file that stores a chain's blocks: logMagic, the header record, and one RLP record for each block
// from block 1 on. It must be read to the end before it is appended to. It is not safe for concurrent use.
type blockLog struct {
	path   string
	lock   *flock.Flock
	file   *os.File
	reader *bufio.Reader

	end     int64 // size of the file when it was opened
	size    int64 // bytes read or written so far, including logMagic
	records int   // records read or written so far
	err     error // first write error, after which the file's content is unknown
}

// logHeader is the first record. It holds the configuration that is needed to replay the blocks.
type logHeader struct {
	ChainID uint64
	BaseFee uint64
	// GenesisSeconds and GenesisNanos are the genesis time as Unix time. Block times are counted from it, and it need
	// not be a whole second.
	GenesisSeconds uint64
	GenesisNanos   uint64
	Genesis        common.Hash // hash of block 0
	Alloc          []logBalance

	// Fork and Validators are omitted for T4, so logs without these fields remain readable.
	Fork       Fork          `rlp:"optional"`
	Validators []common.Hash `rlp:"optional"`
}

// logBlock is the record of one block: its inputs, and the hash that replaying them must produce.
type logBlock struct {
	Hash         common.Hash
	Time         uint64
	Transactions [][]byte
	Writes       []storageWrite
}

// openLog opens and locks the log in dir, creating the directory if necessary. It returns ErrInUse if the log is
// already open.
func openLog(dir string) (_ *blockLog, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("devchain: creating the block directory: %w", err)
	}
	l := &blockLog{
		path: filepath.Join(dir, logName),
		// The lock is a separate file, because on some systems even the lock's holder cannot write to a locked file.
		lock: flock.New(filepath.Join(dir, lockName)),
	}
	locked, err := l.lock.TryLock()
	if err != nil {
		return nil, fmt.Errorf("devchain: locking %s: %w", dir, err)
	}
	if !locked {
		return nil, fmt.Errorf("%w: stop the chain that runs in %s, or use another directory", ErrInUse, dir)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.close())
		}
	}()
	if l.file, err = os.OpenFile(l.path, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return nil, fmt.Errorf("devchain: opening the block log: %w", err)
	}
	info, err := l.file.Stat()
	if err != nil {
		return nil, fmt.Errorf("devchain: opening the block log: %w", err)
	}
	l.end = info.Size()
	l.reader = bufio.NewReader(l.file)
	magic, err := io.ReadAll(io.LimitReader(l.reader, int64(len(logMagic))))
	if err != nil {
		return nil, fmt.Errorf("devchain: reading the block log: %w", err)
	}
	// A crash may have left only a prefix of the magic, with nothing after it.
	if !bytes.HasPrefix([]byte(logMagic), magic) {
		return nil, fmt.Errorf("devchain: %s is not a block log in a format that this version supports: use another directory", l.path)
	}
	l.size = int64(len(magic))
	return l, nil
}

// readHeader returns the first record, or io.EOF if the log is new.
func (l *blockLog) readHeader() (h logHeader, err error) {
	err = l.next(&h)
	return h, err
}

// readBlock returns the next block, or io.EOF after the last.
func (l *blockLog) readBlock() (b logBlock, err error) {
	err = l.next(&b)
	return b, err
}

// next decodes the next record into v, or returns io.EOF at the end of the log. It truncates an incomplete last record.
// Such a record was being written during a crash, so its block was never published.
func (l *blockLog) next(v any) error {
	record, err := l.read()
	switch {
	case errors.Is(err, io.EOF):
		return io.EOF
	case errors.Is(err, io.ErrUnexpectedEOF):
		return l.truncate()
	case err != nil:
		return err
	}
	if err := rlp.DecodeBytes(record, v); err != nil {
		return l.damaged(err)
	}
	l.size += frameBytes + int64(len(record))
	l.records++
	return nil
}

// read returns the bytes of the next record. The error is io.EOF if there is
// none and io.ErrUnexpectedEOF if the file ends inside it.
func (l *blockLog) read() ([]byte, error) {
	var frame [frameBytes]byte
	if _, err := io.ReadFull(l.reader, frame[:]); err != nil {
		return nil, l.readError(err)
	}
	length, sum := binary.BigEndian.Uint64(frame[:8]), binary.BigEndian.Uint32(frame[8:12])
	if crc32.Checksum(frame[:12], checksums) != binary.BigEndian.Uint32(frame[12:]) {
		return nil, l.damaged(errors.New("the checksum of its length is wrong"))
	}
	if length > uint64(l.end-l.size-frameBytes) {
		return nil, io.ErrUnexpectedEOF
	}
	record := make([]byte, length)
	if _, err := io.ReadFull(l.reader, record); err != nil {
		return nil, l.readError(err)
	}
	if crc32.Checksum(record, checksums) != sum {
		return nil, l.damaged(errors.New("its checksum is wrong"))
	}
	return record, nil
}

// readError adds the file name to a read error, except for the two end-of-file errors.
func (l *blockLog) readError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return fmt.Errorf("devchain: reading %s at byte %d: %w", l.path, l.size, err)
}

// damaged returns the error for a corrupt record.
func (l *blockLog) damaged(reason error) error {
	if l.records == 0 {
		return fmt.Errorf("devchain: %s is damaged in the record at byte %d, its header: %w; restore it from a copy, or use another directory", l.path, l.size, reason)
	}
	return fmt.Errorf("devchain: %s is damaged in the record at byte %d, block %d: %w; restore it from a copy, or truncate it to %[2]d bytes, which discards this block and all later ones",
		l.path, l.size, l.records, reason)
}

// truncate removes everything after the records read so far, and returns io.EOF.
func (l *blockLog) truncate() error {
	logger.Warnw("truncating an incomplete last record of the block log", "file", l.path, "offset", l.size, "block", l.records)
	if err := l.file.Truncate(l.size); err != nil {
		return fmt.Errorf("devchain: truncating %s at byte %d: %w", l.path, l.size, err)
	}
	if err := l.file.Sync(); err != nil {
		return fmt.Errorf("devchain: truncating %s at byte %d: %w", l.path, l.size, err)
	}
	return io.EOF
}

// writeHeader writes the first record of a new log, and syncs the file and its directory.
func (l *blockLog) writeHeader(h logHeader) error {
	l.size = 0
	if err := l.write([]byte(logMagic), h); err != nil {
		return err
	}
	if err := syncDir(filepath.Dir(l.path)); err != nil {
		return fmt.Errorf("devchain: writing %s: %w", l.path, err)
	}
	return nil
}

// appendBlock writes and syncs the record of a block. After an error, every later call returns the same error, because
// the file's content is unknown until it is read again.
func (l *blockLog) appendBlock(b *block, writes []storageWrite) error {
	record := logBlock{Hash: b.hash, Time: b.header.Time, Writes: writes}
	for _, tx := range b.txs {
		record.Transactions = append(record.Transactions, tx.raw)
	}
	if l.err == nil {
		l.err = l.write(nil, record)
	}
	return l.err
}

// write appends prefix and a record, and syncs them.
func (l *blockLog) write(prefix []byte, v any) error {
	record, err := rlp.EncodeToBytes(v)
	if err != nil {
		return fmt.Errorf("devchain: encoding record %d of %s: %w", l.records, l.path, err)
	}
	data := binary.BigEndian.AppendUint64(bytes.Clone(prefix), uint64(len(record)))
	data = binary.BigEndian.AppendUint32(data, crc32.Checksum(record, checksums))
	data = binary.BigEndian.AppendUint32(data, crc32.Checksum(data[len(prefix):], checksums))
	data = append(data, record...)
	_, err = l.file.WriteAt(data, l.size)
	if err == nil {
		err = l.file.Sync()
	}
	if err != nil {
		return fmt.Errorf("devchain: cannot write record %d of %s (fix the cause and restart to resume from the previous block): %w", l.records, l.path, err)
	}
	l.size += int64(len(data))
	l.records++
	return nil
}

// close closes the file and releases the lock.
func (l *blockLog) close() error {
	var err error
	if l.file != nil {
		err = l.file.Close()
	}
	if err = errors.Join(err, l.lock.Close()); err != nil {
		return fmt.Errorf("devchain: closing %s: %w", l.path, err)
	}
	return nil
}

// syncDir makes the entries of a directory durable.
func syncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows syncs directory entries automatically and rejects the call
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
