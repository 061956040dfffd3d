package netfile

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
)

const partTag = "allegro/v1/part"

// Parts returns a digest for each part of the agreed settings: "network", "assets", "fees", "limits" and each
// "committee/<epoch>". Peers compare only the parts that both have, so a file with an additional committee, or with
// parts from a newer version, remains compatible. The digest of a part is
//
//	H("allegro/v1/part", rlp([name, …]))
//
// where the values are encoded as in [File.Digest]:
//
//	network            version, chain_id, block_time_seconds, finality, lane, fifo
//	assets             [asset20, decimals, min_amount] …
//	fees               [max_fee …], fee_token20
//	limits             min_settle_seconds, max_life_seconds, default_life_seconds, sponsored_per_payer_per_hour
//	committee/<epoch>  epoch, start, end, [[key32, weight, node_key32, sponsor20] …], and [tip, gas_limit] and [fee, surcharge] if it has them
func (f *File) Parts() map[string]common.Hash {
	a := f.agreement()
	parts := make(map[string]common.Hash)
	add := func(name string, values ...any) { parts[name] = hashRLP(partTag, append([]any{name}, values...)) }
	add("network", a.Version, a.ChainID, a.BlockTime, a.Finality, a.Lane, a.FIFO)
	assets := make([]any, len(a.Assets))
	for i := range a.Assets {
		assets[i] = &a.Assets[i]
	}
	add("assets", assets...)
	add("fees", a.MaxFees, a.FeeToken)
	add("limits", a.Limits.MinSettle, a.Limits.MaxLife, a.Limits.DefaultLife, a.Limits.Sponsored)
	for _, c := range a.Committees {
		values := []any{c.Epoch, c.Start, c.End, c.Members}
		if c.Gas != nil {
			values = append(values, c.Gas)
		}
		if c.Fees != nil {
			values = append(values, c.Fees)
		}
		add(fmt.Sprintf("committee/%d", c.Epoch), values...)
	}
	return parts
}
