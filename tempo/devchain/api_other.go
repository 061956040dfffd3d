package devchain

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// netAPI is the net namespace.
type netAPI struct{ chain *Chain }

// Version returns the chain id in decimal.
func (a *netAPI) Version() string { return strconv.FormatUint(a.chain.cfg.ChainID, 10) }

// web3API is the web3 namespace.
type web3API struct{}

// ClientVersion identifies this as a development chain, so that it is not mistaken for a real node.
func (web3API) ClientVersion() string { return "allegro-devchain/v1 (development only)" }

// tempoAPI is the tempo namespace.
type tempoAPI struct{ chain *Chain }

// forkJSON is one hardfork.
type forkJSON struct {
	Name           string `json:"name"`
	ActivationTime uint64 `json:"activationTime"`
	Active         bool   `json:"active"`
}

// scheduleJSON is the result of tempo_forkSchedule.
type scheduleJSON struct {
	Schedule []forkJSON `json:"schedule"`
	Active   string     `json:"active"`
}

// ForkSchedule returns Tempo's hardforks up to the configured one. All are active from genesis, and no later one is
// scheduled.
func (a *tempoAPI) ForkSchedule() scheduleJSON {
	names := a.chain.cfg.Fork.reached()
	forks := make([]forkJSON, len(names))
	for i, name := range names {
		forks[i] = forkJSON{Name: name, Active: true}
	}
	return scheduleJSON{Schedule: forks, Active: names[len(names)-1]}
}

// evmAPI is the evm namespace. It is served only with Config.DevRPC.
type evmAPI struct{ chain *Chain }

// Mine produces a block and returns 0, as anvil does. The block has the given time, which must not be before that of
// the latest block, or else the current time.
func (a *evmAPI) Mine(seconds *timestamp) (hexutil.Uint64, error) {
	if seconds == nil {
		_, err := a.chain.Mine()
		return 0, err
	}
	if latest := a.chain.head().header.Time; uint64(*seconds) < latest {
		return 0, withCode(codeInvalidParams, fmt.Errorf("timestamp %d is before the latest block's timestamp %d", *seconds, latest))
	}
	_, err := a.chain.mine(time.Unix(int64(*seconds), 0), nil)
	return 0, err
}

// timestamp is a Unix time in JSON. Clients of anvil write it as a number or as a hex string.
type timestamp uint64

// UnmarshalJSON implements [json.Unmarshaler].
func (t *timestamp) UnmarshalJSON(data []byte) error {
	if bytes.HasPrefix(data, []byte{'"'}) {
		return (*hexutil.Uint64)(t).UnmarshalJSON(data)
	}
	return json.Unmarshal(data, (*uint64)(t))
}

// anvilAPI is the anvil namespace. It is served only with Config.DevRPC.
type anvilAPI struct{ chain *Chain }

// SetStorageAt overwrites a storage slot, such as a balance, bypassing all rules. It produces a block immediately, so
// that the change belongs to a header. It does not adjust totalSupply.
func (a *anvilAPI) SetStorageAt(contract common.Address, slot slotNumber, value common.Hash) (bool, error) {
	_, err := a.chain.mine(a.chain.now(), []storageWrite{{Contract: contract, Slot: common.Hash(slot), Value: value}})
	return err == nil, err
}
