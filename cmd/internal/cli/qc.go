package cli

import (
	"errors"

	"github.com/allegro-p2p/allegro/cmd/internal/qcfile"
	"github.com/allegro-p2p/allegro/fastpay"
)

// ReadQC is [ReadInput] for a QC file.
func ReadQC(cmd *Command, name string) (data []byte, label string, err error) {
	if data, label, err = ReadInput(cmd, name, qcfile.MaxSize); err != nil {
		return nil, "", Usagef("QC file: %w", err)
	}
	return data, label, nil
}

// VerifyQC verifies the content of a QC file. name identifies the file in the error.
func VerifyQC(rules *fastpay.Rules, data []byte, name string) (*fastpay.QC, error) {
	qc, err := qcfile.Verify(rules, data)
	if err != nil {
		return nil, WithHint(Fail(ExitVerify, "%s does not verify: %w", name, err), InvalidQCHint(err))
	}
	return qc, nil
}

// InvalidQCHint returns advice for the holder of a QC that failed verification with err.
func InvalidQCHint(err error) string {
	switch {
	case errors.Is(err, fastpay.ErrOutlivesEpoch):
		return "do not deliver the goods: no honest validator votes for a payment that outlives its epoch"
	case errors.Is(err, fastpay.WrongCommittee):
		return "get the newest file of the network in which the payment was made"
	case errors.Is(err, fastpay.WrongChain):
		return "the payment is for a different chain than the network file: get the file of its network"
	default:
		return "the file was altered or is incomplete: do not deliver the goods, and ask the payer or a validator for the QC again"
	}
}
