package tempo

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// logCursor iterates over a JSON array of logs without allocating.
type logCursor struct {
	wire.Cursor
	more bool // the array has another element

	// log is the current log. The next call of next overwrites it, including its topics and data. Data is omitted
	// unless it has the size of an event that Allegro reads.
	log    types.Log
	topics [4]common.Hash
	data   [blockedSize]byte
}

// newLogCursor returns a cursor before the first log of an array. Empty input counts as an empty array.
func newLogCursor(text []byte) *logCursor {
	c := &logCursor{Cursor: wire.NewCursor(text)}
	c.more = len(text) > 0 && c.Begin('[')
	return c
}

// next advances to the next log and reports whether there is one. After it returns false, End reports whether the whole
// array was valid.
func (c *logCursor) next() bool {
	if !c.more {
		return false
	}
	c.readLog()
	c.more = c.More(']')
	return !c.Failed()
}

// Bits for the required fields of a log.
const (
	hasAddress = 1 << iota
	hasTopics
	hasData
	hasBlockHash
	hasBlockNumber
	hasTxHash
	hasTxIndex
	hasAll = 1<<iota - 1
)

func (c *logCursor) readLog() {
	c.log = types.Log{}
	has := 0
	for more := c.Begin('{'); more; more = c.More('}') {
		member := 0
		switch string(c.Key()) {
		case "address":
			member, c.log.Address = hasAddress, c.Address()
		case "topics":
			member = hasTopics
			c.readTopics()
		case "data":
			member = hasData
			c.readData()
		case "blockHash":
			member, c.log.BlockHash = hasBlockHash, c.Hash()
		case "blockNumber":
			member, c.log.BlockNumber = hasBlockNumber, c.Quantity()
		case "transactionHash":
			member, c.log.TxHash = hasTxHash, c.Hash()
		case "transactionIndex":
			member, c.log.TxIndex = hasTxIndex, uint(c.Quantity())
		case "logIndex":
			c.log.Index = uint(c.Quantity())
		default:
			c.Skip()
		}
		if has&member != 0 {
			c.Fail() // a duplicate field is ambiguous
		}
		has |= member
	}
	if has != hasAll {
		c.Fail()
	}
}

func (c *logCursor) readTopics() {
	n := 0
	for more := c.Begin('['); more; more = c.More(']') {
		if n == len(c.topics) {
			c.Fail()
			return
		}
		c.topics[n] = c.Hash()
		n++
	}
	c.log.Topics = c.topics[:n]
}

func (c *logCursor) readData() {
	text := c.String()
	if len(text) < 2 || len(text)%2 == 1 || text[0] != '0' || text[1] != 'x' {
		c.Fail()
		return
	}
	if size := len(text)/2 - 1; size == common.HashLength || size == movedSize || size == movedSizeV2 || size == blockedSize {
		c.log.Data = c.data[:size]
		if !wire.Unhex(c.log.Data, text[2:]) {
			c.Fail()
		}
	}
}

// logList is a fully decoded result of eth_getLogs.
type logList []types.Log

// read implements [resultReader].
func (l *logList) read(c *wire.Cursor) {
	logs := newLogCursor(c.Skip())
	*l = nil
	for logs.next() {
		log := logs.log
		log.Topics, log.Data = slices.Clone(log.Topics), slices.Clone(log.Data)
		*l = append(*l, log)
	}
	if !logs.End() {
		c.Fail()
	}
}
