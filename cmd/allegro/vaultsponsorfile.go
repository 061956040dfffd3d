package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/urfave/cli/v3"
)

const (
	sponsorSchema = "allegro.sponsor/v1"
	// maxSponsorFile bounds what is read of a sponsor file, in bytes: thousands of QCs fit.
	maxSponsorFile = 64 << 20
)

// sponsorFile is what somebody asks a sponsor to pay for: a transaction, or the settlement of payments. It has no readable
// part, which could say something else than the signed bytes.
type sponsorFile struct {
	Schema      string          `json:"schema"`
	Transaction hexutil.Bytes   `json:"transaction,omitempty"`
	Payments    []hexutil.Bytes `json:"payments,omitempty"`  // QCs
	ReliedOn    []hexutil.Bytes `json:"relied_on,omitempty"` // QCs of what those rely on
}

// writeForSponsor writes the file that --out names. expiry is in chain seconds. advice are further lines for people.
func (s *safe) writeForSponsor(file sponsorFile, doc vaultDocument, what, advice string, expiry uint64, asJSON bool) error {
	file.Schema = sponsorSchema
	var data bytes.Buffer
	if err := writeJSON(&data, file); err != nil {
		return err
	}
	doc.File = s.cmd.String("out")
	if err := home.WriteFile(doc.File, data.Bytes(), 0o644); err != nil {
		return fail(exitUsage, "--out: %w", err)
	}
	return s.tell(asJSON, doc, "%s has %s\nnothing was sent: before %s anybody can send it and pay its fee, with allegro vault sponsor%s", doc.File, what, timeText(expiry), advice)
}

// readSponsorFile reads a sponsor file, or standard input for -.
func readSponsorFile(cmd *cli.Command, path string) (*sponsorFile, error) {
	data, name, err := readNamed(cmd, path, maxSponsorFile)
	if err != nil {
		return nil, fail(exitUsage, "sponsor file: %w", err)
	}
	file, err := parseSponsorFile(data)
	if err != nil {
		return nil, withHint(fail(exitVerify, "%s is no sponsor file: %w", name, err),
			"vault deposit, exit and settle write one with --out; a QC file goes to vault settle")
	}
	return file, nil
}

func parseSponsorFile(data []byte) (*sponsorFile, error) {
	if len(data) > maxSponsorFile {
		return nil, fmt.Errorf("it has more than %d bytes", maxSponsorFile)
	}
	data, err := strict.Text(data)
	if err != nil {
		return nil, fmt.Errorf("it %w", err)
	}
	var file sponsorFile
	switch err := json.Unmarshal(data, &file); {
	case err != nil:
		return nil, err
	case file.Schema != sponsorSchema:
		return nil, fmt.Errorf("it has schema %q, want %q", file.Schema, sponsorSchema)
	case (len(file.Transaction) > 0) == (len(file.Payments) > 0):
		return nil, errors.New("it must have either a transaction or payments")
	}
	return &file, nil
}
