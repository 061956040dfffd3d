package tempo

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/internal/parallel"
)

// logPartSize is the number of bytes of JSON, about 50 logs, that one core decodes at a time.
const logPartSize = 32 << 10

// readLogsInParts is like [readLogs], but decodes a long array on all cores. It calls visit in order, on the caller's
// goroutine.
func readLogsInParts(text []byte, partSize int, visit func(*types.Log) error) error {
	texts := splitLogs(text, partSize)
	if len(texts) < 2 {
		return readLogs(jx.DecodeBytes(text), visit)
	}
	parts := make([]*logPart, len(texts))
	parallel.NewPool().Each(len(parts), func(i int) { parts[i] = decodeLogPart(texts[i]) })
	if slices.Contains(parts, nil) { // either the array is invalid, or it was split within a log
		return readLogs(jx.DecodeBytes(text), visit)
	}
	for _, part := range parts {
		for i := range part.logs {
			if err := visit(&part.logs[i]); err != nil {
				return err
			}
		}
		spareLogParts.Put(part)
	}
	return nil
}

// splitLogs splits the contents of a JSON array into parts of about the given size. It guesses the boundaries between
// logs, because finding them would take a sequential pass. The part before the first wrong guess ends within a log, and so
// fails to decode.
func splitLogs(text []byte, size int) (parts [][]byte) {
	text, opened := bytes.CutPrefix(text, []byte("["))
	text, closed := bytes.CutSuffix(text, []byte("]"))
	if !opened || !closed {
		return nil
	}
	for len(text) > size {
		i := bytes.Index(text[size:], []byte("},{"))
		if i < 0 {
			break
		}
		comma := size + i + 1
		parts, text = append(parts, text[:comma]), text[comma+1:]
	}
	return append(parts, text)
}

// logPart holds decoded logs in reusable memory.
type logPart struct {
	logs   []types.Log
	topics []common.Hash
	data   []byte
}

var spareLogParts = sync.Pool{New: func() any { return new(logPart) }}

// decodeLogPart decodes logs that are separated by commas. It returns nil for any other text.
func decodeLogPart(text []byte) *logPart {
	part := spareLogParts.Get().(*logPart)
	part.logs, part.topics, part.data = part.logs[:0], part.topics[:0], part.data[:0]
	var r logReader
	d := jx.DecodeBytes(text)
	for r.read(d) == nil && d.Next() != jx.Array { // Elem would accept a bracket in place of the comma
		part.add(r.log)
		switch more, err := d.Elem(); {
		case errors.Is(err, io.EOF):
			return part
		case !more:
			return nil
		}
	}
	return nil
}

// add appends a copy of a log.
func (p *logPart) add(log types.Log) {
	p.topics = append(p.topics, log.Topics...)
	log.Topics = p.topics[len(p.topics)-len(log.Topics):]
	if log.Data != nil {
		p.data = append(p.data, log.Data...)
		log.Data = p.data[len(p.data)-len(log.Data):]
	}
	p.logs = append(p.logs, log)
}
