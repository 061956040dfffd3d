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

// serveFastPath serves an HTTP request that contains only the frequent calls of a busy chain: reads of blocks, logs and
// receipts, and transaction submissions. It returns false for any other request, which go-ethereum's server then
// handles. That server copies large responses several times and verifies the transactions of a batch sequentially; with
// eight followers, using it for everything adds about a quarter to BenchmarkSettledPayments.
func (s *server) serveFastPath(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" || r.ContentLength <= 0 || r.ContentLength > maxRequestBytes {
		return false
	}
	body := make([]byte, r.ContentLength)
	if _, err := io.ReadFull(r.Body, body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return true
	}
	var request fastRequest
	if !request.read(s, body) {
		r.Body = io.NopCloser(bytes.NewReader(body))
		return false
	}
	response, size := request.run(s), 0
	for _, chunk := range response {
		size += len(chunk)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(size))
	for _, chunk := range response {
		if _, err := w.Write(chunk); err != nil {
			return true // the client has disconnected
		}
	}
	return true
}

// fastRequest holds the calls of one request.
type fastRequest struct {
	batch bool
	calls []fastCall
	raws  [][]byte // the transactions of all submissions
}

// fastCall is one call. If query is nil, it submits the next transaction of raws.
type fastCall struct {
	id    []byte
	query func() (jsonChunks, error)
}

// read parses a request, and reports whether the fast path supports all its calls and their arguments.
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
	case "eth_getHeaderByNumber":
		var numbers []rpc.BlockNumber
		if json.Unmarshal(params, &numbers) != nil || len(numbers) != 1 {
			return false
		}
		call.query = func() (jsonChunks, error) { return eth.GetHeaderByNumber(numbers[0]) }
	default:
		return false
	}
	j.calls = append(j.calls, call)
	return true
}

// readRaw parses the single argument of eth_sendRawTransaction.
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

// run executes the calls and returns the response.
func (j *fastRequest) run(s *server) jsonChunks {
	hashes, errs := s.chain.submit(j.raws, s.lane)
	var response jsonChunks
	var chunk []byte // the next chunk of the response
	size := 0        // total size of the results, which is limited for a batch
	for i, call := range j.calls {
		if j.batch {
			chunk = append(chunk, "[,"[min(i, 1)])
		}
		chunk = append(append(chunk, `{"jsonrpc":"2.0","id":`...), call.id...)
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
			chunk = appendError(append(chunk, `,"error":`...), err)
			continue
		}
		chunk = append(chunk, `,"result":`...)
		for _, part := range result {
			size += len(part)
		}
		if len(result) == 1 && len(result[0]) < 1_000 {
			chunk = append(chunk, result[0]...)
		} else {
			response, chunk = append(append(response, chunk), result...), nil
		}
		chunk = append(chunk, '}')
	}
	if j.batch {
		chunk = append(chunk, ']')
	}
	return append(response, chunk)
}

// appendError appends an error object in the format of go-ethereum's server, and closes the response.
func appendError(chunk []byte, err error) []byte {
	object := struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
	}{Code: -32000, Message: err.Error()}
	if coded, ok := err.(rpc.Error); ok {
		object.Code = coded.ErrorCode()
	}
	written, _ := json.Marshal(object) // an integer and a string cannot fail to encode
	return append(append(chunk, written...), '}')
}
