package localchain

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// Allocation holds the initial balances of a chain in token units, by token and then by account.
type Allocation = map[common.Address]map[common.Address]*uint256.Int

// ReadAlloc reads an allocation from a JSON file with balances as decimal strings. It is strict, because a wrong
// balance would be noticed only much later. An error includes the file name and the line.
func ReadAlloc(path string) (Allocation, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if data, err = strict.Text(data); err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	r := &allocReader{json: json.NewDecoder(bytes.NewReader(data))}
	r.json.UseNumber()
	alloc, err := r.read()
	if err != nil {
		line := 1 + bytes.Count(data[:r.json.InputOffset()], []byte("\n"))
		return nil, fmt.Errorf("%s:%d: %w", path, line, err)
	}
	return alloc, nil
}

// allocReader parses an allocation as a stream of JSON tokens. Decoding into a map would hide duplicate keys.
type allocReader struct {
	json *json.Decoder
}

// read parses the whole file. After an error, the decoder's offset is the error's position.
func (r *allocReader) read() (Allocation, error) {
	alloc := make(Allocation)
	err := r.object("tokens", func(key string) error {
		token, err := parseAddress(key)
		if err != nil {
			return fmt.Errorf("token %w", err)
		}
		if !slices.Contains(devchain.Tokens(), token) {
			return fmt.Errorf("token %s does not exist on the chain, which has %s", token, joinAddresses(devchain.Tokens()))
		}
		if alloc[token] != nil {
			return fmt.Errorf("token %s appears twice: list its accounts together", token)
		}
		alloc[token] = make(map[common.Address]*uint256.Int)
		return r.object("accounts of token "+token.Hex(), func(key string) error {
			return r.balance(alloc[token], key)
		})
	})
	if err != nil {
		return nil, err
	}
	if _, err := r.json.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("unexpected data after the balances: remove it")
	}
	return alloc, nil
}

// balance parses the balance of the account key.
func (r *allocReader) balance(balances map[common.Address]*uint256.Int, key string) error {
	account, err := parseAddress(key)
	if err != nil {
		return fmt.Errorf("account %w", err)
	}
	if balances[account] != nil {
		return fmt.Errorf("account %s appears twice for one token: specify one balance", account)
	}
	value, err := r.token()
	if err != nil {
		return err
	}
	text, ok := value.(string)
	if !ok {
		return fmt.Errorf("balance of %s is not a string: write its units like \"10500000\"", account)
	}
	var amount netfile.Amount
	if err := amount.UnmarshalText([]byte(text)); err != nil {
		return fmt.Errorf("balance of %s: %w", account, err)
	}
	balances[account] = (*uint256.Int)(&amount)
	return nil
}

// object parses a JSON object. It calls member after each key to parse the value.
func (r *allocReader) object(what string, member func(key string) error) error {
	begin, err := r.token()
	if err != nil {
		return err
	}
	if begin != json.Delim('{') {
		return fmt.Errorf("the %s are not an object: write them like {\"0x…\": …}", what)
	}
	for r.json.More() {
		key, err := r.token()
		if err != nil {
			return err
		}
		if err := member(key.(string)); err != nil { // the decoder returns only string keys
			return err
		}
	}
	_, err = r.token()
	return err
}

// token returns the next token. The end of the file is an error.
func (r *allocReader) token() (json.Token, error) {
	token, err := r.json.Token()
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, errors.New("the file ends too early: it must be {\"0xTOKEN\": {\"0xACCOUNT\": \"UNITS\"}}")
	}
	return token, err
}

func parseAddress(text string) (common.Address, error) {
	var a netfile.Address
	err := a.UnmarshalText([]byte(text))
	return common.Address(a), err
}

func joinAddresses(list []common.Address) string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.Hex()
	}
	return strings.Join(texts, ", ")
}
