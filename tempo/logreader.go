package tempo

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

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

// logReader decodes logs into reusable buffers.
type logReader struct {
	log    types.Log
	topics [4]common.Hash
	data   [blockedSize]byte
}

// readLogs calls visit for each log of a JSON array. The next log overwrites the previous one, including its topics and
// data. Data is omitted unless it has the size of an event that Allegro reads.
func readLogs(d *jx.Decoder, visit func(*types.Log) error) error {
	logs, err := d.ArrIter()
	if err != nil {
		return err
	}
	var r logReader
	for logs.Next() {
		if err := r.read(d); err != nil {
			return err
		}
		if err := visit(&r.log); err != nil {
			return err
		}
	}
	return logs.Err()
}

func (r *logReader) read(d *jx.Decoder) error {
	r.log = types.Log{}
	has := 0
	err := d.ObjBytes(func(d *jx.Decoder, key []byte) (err error) {
		field := 0
		switch string(key) {
		case "address":
			field, err = hasAddress, wire.Hex(d, r.log.Address[:])
		case "topics":
			field, err = hasTopics, r.readTopics(d)
		case "data":
			field, err = hasData, r.readData(d)
		case "blockHash":
			field, err = hasBlockHash, wire.Hex(d, r.log.BlockHash[:])
		case "blockNumber":
			field, err = hasBlockNumber, wire.Quantity(d, &r.log.BlockNumber)
		case "transactionHash":
			field, err = hasTxHash, wire.Hex(d, r.log.TxHash[:])
		case "transactionIndex":
			field, err = hasTxIndex, wire.Quantity(d, &r.log.TxIndex)
		case "logIndex":
			err = wire.Quantity(d, &r.log.Index)
		default:
			err = d.Skip()
		}
		if has&field != 0 {
			return fmt.Errorf("a log has field %s twice", key)
		}
		has |= field
		return err
	})
	if err == nil && has != hasAll {
		return errors.New("a log lacks a required field")
	}
	return err
}

func (r *logReader) readTopics(d *jx.Decoder) error {
	r.log.Topics = r.topics[:0]
	return d.Arr(func(d *jx.Decoder) error {
		n := len(r.log.Topics)
		if n == len(r.topics) {
			return errors.New("a log has too many topics")
		}
		r.log.Topics = r.topics[:n+1]
		return wire.Hex(d, r.topics[n][:])
	})
}

func (r *logReader) readData(d *jx.Decoder) error {
	digits, err := wire.Digits(d)
	switch size := len(digits) / 2; {
	case len(digits)%2 == 1:
		return hex.ErrLength
	case size == common.HashLength, size == movedSize, size == movedSizeV2, size == blockedSize:
		r.log.Data = r.data[:size]
		_, err = hex.Decode(r.log.Data, digits)
	}
	return err
}

// logList is a fully decoded result of eth_getLogs.
type logList []types.Log

// decode is the list's [resultFunc].
func (l *logList) decode(result json.RawMessage) error {
	*l = nil
	return readLogsInParts(result, logPartSize, func(shared *types.Log) error {
		log := *shared
		log.Topics, log.Data = slices.Clone(log.Topics), slices.Clone(log.Data)
		*l = append(*l, log)
		return nil
	})
}
