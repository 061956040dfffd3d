package fastpay

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// The log is the persistent form of a Board: an append-only sequence with one entry for each payment, batch of votes,
// promise and final outcome. An entry consists of a kind, a length and that many bytes. Entries were verified before
// they were logged and are not verified again, so the caller must protect the log with a checksum.

// Kinds of entries. A reader skips unknown kinds.
const (
	entryTx              byte = 1 // a FastPayTx
	entryBatch           byte = 2 // a CertBatch
	entryExcerpt         byte = 3 // an Excerpt
	entryCertificate     byte = 4 // committee id ‖ tx id ‖ certificate
	entryPromise         byte = 5 // tx id ‖ height
	entrySettled         byte = 6 // tx id ‖ the finalized block and transaction that settled it
	entryOutcome         byte = 7 // any other outcome of a slot in a finalized block
	entryExtendedOutcome byte = 8 // the same, with refused transfers, an out-of-gas flag and a vault fee
)

func appendEntryHeader(log []byte, kind byte, size int) []byte {
	return binary.AppendUvarint(append(log, kind), uint64(size))
}

func appendEntry(log []byte, kind byte, parts ...[]byte) []byte {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	log = appendEntryHeader(log, kind, n)
	for _, p := range parts {
		log = append(log, p...)
	}
	return log
}

func appendTx(log []byte, tx *Tx) []byte {
	return tx.AppendTo(appendEntryHeader(log, entryTx, tx.Size()))
}

// KeepLog makes the Board log all evidence that it stores from now on. See [Board.TakeLog].
func (b *Board) KeepLog() { b.logging = true }

// TakeLog appends the entries since the last call to log, and returns the result.
func (b *Board) TakeLog(log []byte) []byte {
	log = append(log, b.log...)
	b.log = b.log[:0]
	return log
}

func appendPromise(log []byte, p *Promise) []byte {
	return appendEntry(log, entryPromise, p.Tx.id[:], binary.AppendUvarint(make([]byte, 0, binary.MaxVarintLen64), p.Height))
}

func (b *Board) logBallot(from ballot) {
	if b.logging {
		b.log = appendBallot(b.log, from)
	}
}

func appendBallot(log []byte, from ballot) []byte {
	switch from := from.(type) {
	case *Batch:
		return from.appendTo(appendEntryHeader(log, entryBatch, listSize(from.contentSize())))
	case *Excerpt:
		return from.AppendTo(appendEntryHeader(log, entryExcerpt, listSize(from.contentSize())))
	case *Certificate:
		var certificate [maxCertificate]byte
		return appendEntry(log, entryCertificate, from.committee.id[:], from.id[:], from.body.appendTo(certificate[:0]))
	}
	return log
}

// appendUse appends the outcome of a slot in a finalized block.
func appendUse(log []byte, lane *laneRecords, c *Committee, seq uint64, u *slotUse) []byte {
	if u.payment != nil {
		numbers := make([]byte, 0, 3*binary.MaxVarintLen64)
		for _, n := range []uint64{u.block.Number, u.block.Time, u.index} {
			numbers = binary.AppendUvarint(numbers, n)
		}
		return appendEntry(log, entrySettled, u.payment.id[:], u.block.Hash[:], u.tx[:], numbers)
	}
	o := u.outcome(lane, c, seq)
	body := outcomeBody{o.Sender, o.NonceKey.Bytes32(), o.Nonce, o.TxHash, o.BlockHash, o.BlockNumber, o.BlockTime, o.TxIndex, o.Success, o.Attempted, o.Outflow, o.Transfers, uint64(o.Plain)}
	if len(o.Blocked) == 0 && !o.OutOfGas && o.VaultFee.IsZero() {
		return appendEntry(log, entryOutcome, encode(&body))
	}
	return appendEntry(log, entryExtendedOutcome, encode(&extendedOutcomeBody{body, o.Blocked, o.OutOfGas, o.VaultFee}))
}

// extendedOutcomeBody is the RLP form of an outcome with fields that outcomeBody lacks.
type extendedOutcomeBody struct {
	Outcome  outcomeBody
	Blocked  []tx76.Blocked
	OutOfGas bool
	VaultFee uint256.Int `rlp:"optional"`
}

// outcomeBody is the RLP form of an outcome.
type outcomeBody struct {
	Sender      common.Address
	NonceKey    [32]byte
	Nonce       uint64
	TxHash      common.Hash
	BlockHash   common.Hash
	BlockNumber uint64
	BlockTime   uint64
	TxIndex     uint64
	Success     bool
	Attempted   common.Hash
	Outflow     common.Hash
	Transfers   []tx76.MemoTransfer
	Plain       uint64
}

// Dump writes out a whole Board in chunks, as the start of a new log.
type Dump struct {
	board   *Board
	ids     []ID
	ballots map[ballot]struct{} // already written
}

// NewDump starts a dump of the Board's current payments.
func (b *Board) NewDump() *Dump {
	d := &Dump{board: b, ids: make([]ID, 0, len(b.records)), ballots: make(map[ballot]struct{})}
	b.Changes(0, func(i Item) { d.ids = append(d.ids, i.ID()) })
	return d
}

// Next appends the entries of up to max further payments, and reports whether more remain. Evidence that arrived after
// the dump started is in the regular log, which must follow the dump.
func (d *Dump) Next(log []byte, max int) (_ []byte, more bool) {
	n := min(max, len(d.ids))
	for _, id := range d.ids[:n] {
		rec := d.board.records[id]
		if rec == nil {
			continue
		}
		log = appendTx(log, rec.tx)
		for _, v := range rec.votes {
			if _, written := d.ballots[v.from]; !written {
				d.ballots[v.from] = struct{}{}
				log = appendBallot(log, v.from)
			}
		}
		if rec.promise != nil {
			log = appendPromise(log, rec.promise)
		}
		if u := rec.use(); u != nil && rec.final {
			log = appendUse(log, rec.lane, rec.committee, rec.tx.env.Seq, u)
		}
	}
	d.ids = d.ids[n:]
	return log, len(d.ids) > 0
}

var errLog = errors.New("the evidence log is damaged")

// Restored holds the results of [Board.Restore] other than the Board's contents.
type Restored struct {
	// Promises are this peer's promises, in the order in which they were made.
	Promises []*Promise
	// Skipped counts the payments and votes that the network file no longer accepts.
	Skipped int

	refused map[ID]*Tx // payments that the file no longer accepts; promises for them remain binding
}

// Restore loads a log that an earlier run wrote. Logs must be restored in the order in which they were written.
func (b *Board) Restore(log []byte, into *Restored) error {
	logging := b.logging
	b.logging = false
	defer func() { b.logging = logging }()
	for len(log) > 0 {
		kind := log[0]
		n, k := binary.Uvarint(log[1:])
		if k <= 0 || n > uint64(len(log)-1-k) {
			return errLog
		}
		entry := log[1+k : 1+k+int(n)]
		log = log[1+k+int(n):]
		if err := b.restore(kind, entry, into); err != nil {
			return fmt.Errorf("%w: entry of kind %d: %w", errLog, kind, err)
		}
	}
	b.queryExpired()
	return nil
}

func (b *Board) restore(kind byte, entry []byte, into *Restored) error {
	switch kind {
	case entryTx:
		return b.restoreTx(entry, into)
	case entryBatch, entryExcerpt, entryCertificate:
		if !b.restoreBallot(kind, entry) {
			into.Skipped++
		}
		return nil
	case entryPromise:
		if len(entry) < 33 {
			return errList
		}
		height, _ := binary.Uvarint(entry[32:])
		id := ID(entry[:32])
		tx, held := b.Tx(id)
		if !held {
			if tx = into.refused[id]; tx == nil {
				return nil // the file no longer lists its committee
			}
		}
		p := &Promise{Tx: tx, Height: height}
		if held {
			rec := b.records[id]
			if rec.promise != nil {
				return nil
			}
			b.setPromise(rec, p)
		}
		into.Promises = append(into.Promises, p)
		return nil
	case entrySettled:
		return b.restoreSettled(entry)
	case entryOutcome, entryExtendedOutcome:
		var more extendedOutcomeBody
		body := &more.Outcome
		into := any(&more)
		if kind == entryOutcome {
			into = body
		}
		if err := rlp.DecodeBytes(entry, into); err != nil {
			return err
		}
		o := tx76.Outcome{
			Sender: body.Sender, Nonce: body.Nonce, TxHash: body.TxHash, BlockHash: body.BlockHash, BlockNumber: body.BlockNumber, BlockTime: body.BlockTime,
			TxIndex: body.TxIndex, Success: body.Success, Attempted: body.Attempted, Outflow: body.Outflow, Transfers: body.Transfers, Plain: int(body.Plain),
			Blocked: more.Blocked, OutOfGas: more.OutOfGas, VaultFee: more.VaultFee,
		}
		o.NonceKey.SetBytes32(body.NonceKey[:])
		b.restoreFinalized(o.BlockNumber, o.BlockHash, o.BlockTime)
		b.NoteOutcome(o)
	}
	return nil
}

// restoreFinalized advances the finalized block to one that an earlier run has seen.
func (b *Board) restoreFinalized(number uint64, hash common.Hash, time uint64) {
	if number > b.chain.finalized.Number {
		b.chain.finalized = Block{Number: number, Hash: hash, Time: time}
	}
}

// restoreTx loads a payment without verifying its signature again.
func (b *Board) restoreTx(raw []byte, into *Restored) error {
	var body txBody
	envelope, err := body.decode(raw)
	if err != nil {
		return err
	}
	c, err := b.rules.committee(body.Envelope.CommitteeID)
	if err != nil {
		into.Skipped++
		return nil
	}
	tx := body.tx(c.scheme.txID(c, body.Envelope, envelope))
	if b.rules.checkPolicy(&tx.env) != nil {
		if into.refused == nil {
			into.refused = make(map[ID]*Tx)
		}
		into.refused[tx.id] = tx
		into.Skipped++
		return nil
	}
	if err := b.AddTx(tx); err != nil && !errors.Is(err, ErrKnown) {
		into.Skipped++
	}
	return nil
}

// restoreBallot loads votes without verifying their signature again. It reports false if their committee is not in the
// network file.
func (b *Board) restoreBallot(kind byte, entry []byte) bool {
	switch kind {
	case entryBatch:
		batch, err := b.rules.parseBatch(entry, skipVerify)
		if err == nil {
			_ = b.AddBatch(batch)
		}
		return err == nil
	case entryExcerpt:
		x, err := b.rules.parseExcerpt(entry, skipVerify)
		if err == nil {
			_ = b.AddExcerpt(x)
		}
		return err == nil
	}
	if len(entry) < 64 {
		return false
	}
	c, err := b.rules.parseCertificate(common.Hash(entry[:32]), ID(entry[32:64]), entry[64:], skipVerify)
	if err == nil {
		_ = b.AddCertificate(c)
	}
	return err == nil
}

func (b *Board) restoreSettled(entry []byte) error {
	if len(entry) < 96 {
		return errList
	}
	var numbers [3]uint64
	rest := entry[96:]
	for i := range numbers {
		n, k := binary.Uvarint(rest)
		if k <= 0 {
			return errList
		}
		numbers[i], rest = n, rest[k:]
	}
	at := Block{Number: numbers[0], Hash: common.Hash(entry[32:64]), Time: numbers[1]}
	b.restoreFinalized(at.Number, at.Hash, at.Time)
	rec := b.records[ID(entry[:32])]
	if rec == nil || rec.use() != nil {
		return nil
	}
	b.recordUse(rec.lane, rec.tx.env.Seq, &slotUse{block: b.blockOf(at), tx: common.Hash(entry[64:96]), index: numbers[2], payment: rec.tx})
	return nil
}
