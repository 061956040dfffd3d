package dev

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// maxTxHex limits the input, in hex digits. It is twice the largest transaction that the chain's pool accepts, which
// has 32 calls of 128 KiB.
const maxTxHex = 4 * 32 * (128 << 10)

// TempoCommand returns allegro tempo, which works offline.
func TempoCommand() *cli.Command {
	return &cli.Command{
		Name:  "tempo",
		Usage: "inspect Tempo transactions",
		Commands: []*cli.Command{
			{
				Name:      "decode",
				Usage:     "print a signed transaction of type 0x76 as JSON",
				ArgsUsage: "0x…",
				Description: "The argument is the transaction in hex, or - to read it from standard input. Any 0x76 transaction is\n" +
					"accepted, not only Allegro payments. Signatures are verified. Exit code 3 means that the sender's or the\n" +
					"sponsor's signature is invalid, and 2 that the bytes are not a transaction.",
				Flags:  []cli.Flag{cli.OutputFlag()},
				Action: cli.WithOutput(decodeTempo),
			},
		},
	}
}

// TempoTxDocument describes a signed transaction in JSON. Numbers are decimal strings. Unknown or unset values are
// null.
type TempoTxDocument struct {
	Schema      string              `json:"schema"`
	Kind        string              `json:"kind"` // of the sender's signature
	ChainID     string              `json:"chain_id"`
	Sender      common.Address      `json:"sender"`
	SignHash    common.Hash         `json:"sign_hash"`
	TxHash      *common.Hash        `json:"tx_hash"`   // null while the sponsor has not signed
	NonceKey    common.Hash         `json:"nonce_key"` // 0x and 64 digits
	Nonce       string              `json:"nonce"`
	ValidBefore *string             `json:"valid_before"` // chain seconds
	ValidAfter  *string             `json:"valid_after"`  // chain seconds
	FeeToken    *common.Address     `json:"fee_token"`
	Sponsored   bool                `json:"sponsored"`
	FeePayer    *common.Address     `json:"fee_payer"` // the sponsor or the sender
	Calls       []tempoCallDocument `json:"calls"`
}

// tempoCallDocument is one call of a transaction.
type tempoCallDocument struct {
	To    *common.Address `json:"to"` // null creates a contract
	Value string          `json:"value"`
	Input hexutil.Bytes   `json:"input"`
}

// decodeTempo prints JSON regardless of --output.
func decodeTempo(_ context.Context, cmd *cli.Command, _ bool) error {
	raw, err := readTx(cmd)
	if err != nil {
		return err
	}
	tx, err := tx76.Decode(raw)
	if err != nil {
		return cli.Usage(err)
	}
	d, err := newTempoTxDocument(tx)
	if err != nil {
		return cli.Fail(cli.ExitVerify, "the transaction is well formed but %w", err)
	}
	return cli.WriteJSON(cmd.Root().Writer, d)
}

// readTx decodes the hex transaction from the argument or from standard input.
func readTx(cmd *cli.Command) ([]byte, error) {
	if n := cmd.Args().Len(); n != 1 {
		return nil, cli.Usagef("%s requires one transaction in hex, or - for standard input, but got %d arguments", cmd.FullName(), n)
	}
	text := cmd.Args().First()
	if text == "-" {
		in, err := io.ReadAll(io.LimitReader(cmd.Root().Reader, maxTxHex+1))
		if err == nil {
			in, err = strict.Text(in)
		}
		if err != nil {
			return nil, cli.Usagef("reading the transaction from standard input: %w", err)
		}
		text = string(in)
	}
	if len(text) > maxTxHex {
		return nil, cli.Usagef("the transaction is longer than %d hex digits, more than any chain accepts", maxTxHex)
	}
	digits := strings.TrimPrefix(strings.TrimSpace(text), "0x")
	raw, err := hex.DecodeString(digits)
	if errors.Is(err, hex.ErrLength) {
		return nil, cli.Usagef("the transaction has %d hex digits, an odd number: a digit is missing or extra", len(digits))
	}
	if err != nil {
		at := strings.IndexFunc(digits, func(r rune) bool { return !strings.ContainsRune("0123456789abcdefABCDEF", r) })
		return nil, cli.Usagef("the transaction is not hex: character %d of %d is not a hex digit", at+1, len(digits))
	}
	return raw, nil
}

// newTempoTxDocument describes a transaction. An error names the signature that is invalid.
func newTempoTxDocument(tx *tx76.Transaction) (*TempoTxDocument, error) {
	sender, kind, err := tx.Sender()
	if err != nil {
		return nil, fmt.Errorf("the sender's signature is invalid: %w", err)
	}
	hash, payer := tx.Hash(), sender
	d := &TempoTxDocument{
		Schema:      "allegro.tempo_tx/v1",
		Kind:        kind.String(),
		ChainID:     strconv.FormatUint(tx.ChainID, 10),
		Sender:      sender,
		SignHash:    tx.SignHash(),
		TxHash:      &hash,
		NonceKey:    tx.NonceKey.Bytes32(),
		Nonce:       strconv.FormatUint(tx.Nonce, 10),
		ValidBefore: optionalDecimal(tx.ValidBefore),
		ValidAfter:  optionalDecimal(tx.ValidAfter),
		FeeToken:    tx.FeeToken,
		Sponsored:   tx.Sponsored,
		FeePayer:    &payer,
		Calls:       make([]tempoCallDocument, len(tx.Calls)),
	}
	for i, c := range tx.Calls {
		d.Calls[i] = tempoCallDocument{To: c.To, Value: c.Value.Dec(), Input: c.Input}
	}
	if !tx.Sponsored {
		return d, nil
	}
	payer, err = tx.SponsorOf(sender)
	switch {
	case errors.Is(err, tx76.ErrNotSponsored): // until the sponsor signs, the fee payer and the hash are unknown
		d.FeePayer, d.TxHash = nil, nil
	case err != nil:
		return nil, fmt.Errorf("the sponsor's signature is invalid: %w", err)
	}
	return d, nil
}

// optionalDecimal formats x, or returns nil for 0, which means unset.
func optionalDecimal(x uint64) *string {
	if x == 0 {
		return nil
	}
	return new(strconv.FormatUint(x, 10))
}
