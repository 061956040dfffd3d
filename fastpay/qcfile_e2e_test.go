//go:build e2e

package fastpay

import (
	"encoding/json"
	"testing"
)

// A file is refused if any bit is flipped, in the encoded QC or in the view.
func TestEveryFlippedBitOfAQCFileIsRefused(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, 1)
	qc, _ := qcFile(t, n)
	data, err := json.MarshalIndent(qc.File(), "", " ")
	noError(t, err)
	_, err = n.ParseQCFile(data)
	noError(t, err)
	for i := range data {
		for bit := range 8 {
			data[i] ^= 1 << bit
			if _, err := n.ParseQCFile(data); err == nil {
				t.Errorf("bit %d of byte %d flipped (now %q): accepted", bit, i, data[i])
			}
			data[i] ^= 1 << bit
		}
	}
}
