package tempo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-faster/jx"
)

// logsFromReceipts replaces an eth_getLogs call for one block that the node has refused for its number of results. Such a call
// cannot be split by range, and would stop the peer at that block forever. block is a hash or a [hexutil.Uint64]. An error wraps
// refusal, because the node need not support this method.
func (c *Chain) logsFromReceipts(ctx context.Context, block any, filter logFilter, into resultFunc, refusal error) error {
	err := c.call(ctx, query{"eth_getBlockReceipts", []any{block}, resultFunc(func(receipts json.RawMessage) error {
		logs, err := filter.selectFrom(receipts)
		if err != nil {
			return err
		}
		return into(logs)
	})})
	if err != nil {
		return fmt.Errorf("%w; reading the block's receipts instead: %v", refusal, err)
	}
	return nil
}

// selectFrom returns the JSON array of the matching logs in a JSON array of receipts.
func (f *logFilter) selectFrom(receipts []byte) ([]byte, error) {
	var selected jx.Encoder
	var r logReader
	selected.ArrStart()
	err := eachReceiptLog(receipts, func(log []byte) error {
		err := r.read(jx.DecodeBytes(log))
		if err == nil && f.matches(&r.log) {
			selected.Raw(log)
		}
		return err
	})
	selected.ArrEnd()
	return selected.Bytes(), err
}

// eachReceiptLog calls visit with the JSON of each log in a JSON array of receipts. It fails if there is no log, which means
// that the node has pruned them.
func eachReceiptLog(receipts []byte, visit func([]byte) error) error {
	found := false
	readLog := func(d *jx.Decoder) error {
		log, err := d.Raw()
		if err != nil {
			return err
		}
		found = true
		return visit(log)
	}
	err := jx.DecodeBytes(receipts).Arr(func(d *jx.Decoder) error {
		return d.ObjBytes(func(d *jx.Decoder, key []byte) error {
			if string(key) != "logs" {
				return d.Skip()
			}
			return d.Arr(readLog)
		})
	})
	if err == nil && !found {
		return errors.New("the receipts have no logs")
	}
	return err
}
