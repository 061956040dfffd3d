package devchain

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// serveOften answers a request over HTTP if it holds nothing but what the peers of a busy
// chain ask all the time: for the newest blocks, their logs and receipts, and to take transactions.
// go-ethereum's server answers everything, but it copies long answers several times and takes
// the transactions of a batch one after the other. false leaves the request to it.
func (s *server) serveFastPath(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" || r.ContentLength <= 0 || r.ContentLength > maxRequestBytes {
		return false
	}
	body := make([]byte, r.ContentLength)
	if _, err := io.ReadFull(r.Body, body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return true
	}
	var jobs fastRequest
	if !jobs.read(s, body) {
		r.Body = io.NopCloser(bytes.NewReader(body))
		return false
	}
	answer, size := jobs.run(s), 0
	for _, piece := range answer {
		size += len(piece)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(size))
	for _, piece := range answer {
		if _, err := w.Write(piece); err != nil {
			return true // whoever asked is gone
		}
	}
	return true
}

// jobs are the calls of one request.
type fastRequest struct {
	batch bool
	calls []fastCall
	raws  [][]byte // the transactions of all calls that hand one over
}

// job is one call. It either asks something, or hands over the next one of raws.
type fastCall struct {
	id    []byte
	query func() (jsonChunks, error)
}

// read takes the calls out of a request, and tells whether they all are of the methods that
// are answered here, with the arguments that they have.
func (j *fastRequest) read(s *server, body []byte) bool {
	d := jx.DecodeBytes(body)
	read := func(d *jx.Decoder) error {
		if !j.readCall(s, d) {
			return errors.ErrUnsupported
		}
		return nil
	}
	var err error
	if j.batch = d.Next() == jx.Array; j.batch {
		err = d.Arr(read)
	} else {
		err = read(d)
	}
	return err == nil && errors.Is(d.Skip(), io.EOF) && len(j.calls) > 0 && len(j.calls) <= maxBatchItems
}

// readCall takes one call.
func (j *fastRequest) readCall(s *server, d *jx.Decoder) bool {
	var id, method, params []byte
	err := d.ObjBytes(func(d *jx.Decoder, key []byte) (err error) {
		switch string(key) {
		case "id":
			id, err = d.Raw()
		case "method":
			method, err = d.StrBytes()
		case "params":
			params, err = d.Raw()
		default:
			err = d.Skip()
		}
		return err
	})
	if err != nil || len(id) == 0 || string(id) == "null" {
		return false
	}
	call, eth := fastCall{id: id}, &ethAPI{chain: s.chain, server: s}
	switch string(method) {
	case "eth_sendRawTransaction":
		raw, ok := readRaw(params)
		if !ok {
			return false
		}
		j.raws = append(j.raws, raw)
	case "eth_getLogs":
		var filters []logFilter
		if json.Unmarshal(params, &filters) != nil || len(filters) != 1 {
			return false
		}
		call.query = func() (jsonChunks, error) { return eth.GetLogs(filters[0]) }
	case "eth_getTransactionReceipt":
		var hashes []common.Hash
		if json.Unmarshal(params, &hashes) != nil || len(hashes) != 1 {
			return false
		}
		call.query = func() (jsonChunks, error) { return eth.GetTransactionReceipt(hashes[0]), nil }
	case "eth_getBlockByNumber":
		var number rpc.BlockNumber
		var full bool
		args := []any{&number, &full}
		if json.Unmarshal(params, &args) != nil || len(args) != 2 || full {
			return false
		}
		call.query = func() (jsonChunks, error) { return eth.blockByNumber(number) }
	default:
		return false
	}
	j.calls = append(j.calls, call)
	return true
}

// readRaw takes the one argument of eth_sendRawTransaction.
func readRaw(params []byte) (raw []byte, ok bool) {
	args := 0
	err := jx.DecodeBytes(params).Arr(func(d *jx.Decoder) error {
		args++
		digits, err := wire.Digits(d)
		if err == nil {
			raw, err = hex.AppendDecode(nil, digits)
		}
		return err
	})
	return raw, err == nil && args == 1
}

// run carries the calls out and returns the answer.
func (j *fastRequest) run(s *server) jsonChunks {
	hashes, errs := s.chain.submit(j.raws, s.lane)
	var answer jsonChunks
	var piece []byte // what comes next in answer
	size := 0        // of the results, which a batch has a limit for
	for i, call := range j.calls {
		if j.batch {
			piece = append(piece, "[,"[min(i, 1)])
		}
		piece = append(append(piece, `{"jsonrpc":"2.0","id":`...), call.id...)
		var result jsonChunks
		var err error
		switch {
		case call.query == nil:
			err = withCode(codeRejected, errs[0])
			result = jsonChunks{wire.AppendHex(nil, hashes[0][:])}
			hashes, errs = hashes[1:], errs[1:]
		case size > maxBatchBytes:
			err = withCode(codeRejected, errors.New("response too large"))
		default:
			result, err = call.query()
		}
		if err != nil {
			piece = appendError(append(piece, `,"error":`...), err)
			continue
		}
		piece = append(piece, `,"result":`...)
		for _, part := range result {
			size += len(part)
		}
		if len(result) == 1 && len(result[0]) < 1_000 {
			piece = append(piece, result[0]...)
		} else {
			answer, piece = append(append(answer, piece), result...), nil
		}
		piece = append(piece, '}')
	}
	if j.batch {
		piece = append(piece, ']')
	}
	return append(answer, piece)
}

// appendError writes an error object as go-ethereum's server does, and ends the answer.
func appendError(piece []byte, err error) []byte {
	object := struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
	}{Code: -32000, Message: err.Error()}
	if coded, ok := err.(rpc.Error); ok {
		object.Code = coded.ErrorCode()
	}
	written, _ := json.Marshal(object) // an integer and a string
	return append(append(piece, written...), '}')
}
