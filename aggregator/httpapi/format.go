package httpapi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// paymentFormat is the form in which wallets sign and submit payments. It depends on the kind of network.
type paymentFormat interface {
	// toSign returns the hash that the payer signs, and the transaction that it is the hash of, if there is one.
	toSign(c *fastpay.Committee, env *fastpay.Envelope) (hash common.Hash, tx []byte)
	// parse verifies the bytes of signed_tx and checks them against the rest of the request.
	parse(ctx context.Context, signed []byte, req *SubmitRequest) (*fastpay.Tx, error)
}

func newPaymentFormat(s *Server) paymentFormat {
	if s.cfg.Rules.LaneKind() == fastpay.VaultLane {
		return vaultFormat{s.cfg.Rules}
	}
	return chainFormat{s}
}

// chainFormat is the format for ordinary accounts, where the payer signs a Tempo transaction.
type chainFormat struct{ server *Server }

func (chainFormat) toSign(c *fastpay.Committee, env *fastpay.Envelope) (common.Hash, []byte) {
	tx := env.Transaction(c)
	return tx.SignHash(), tx.EncodeForSigning()
}

func (f chainFormat) parse(ctx context.Context, signed []byte, req *SubmitRequest) (*fastpay.Tx, error) {
	raw, err := parseRawTx(signed)
	if err != nil {
		return nil, err
	}
	if err := req.checkExpiry(raw.ValidBefore); err != nil {
		return nil, err
	}
	var envelope []byte
	if req.Envelope != "" {
		if envelope, err = httpkit.ParseHex("envelope", req.Envelope); err != nil {
			return nil, err
		}
	}
	parent, err := req.parent()
	if err != nil {
		return nil, err
	}
	return f.server.paymentOf(ctx, raw, envelope, parent)
}

// vaultFormat is the format for a vault, where a payment has no chain transaction of its own. The payer signs the tx id
// and submits a FastPayTx, as peers do.
type vaultFormat struct{ rules *fastpay.Rules }

func (vaultFormat) toSign(c *fastpay.Committee, env *fastpay.Envelope) (common.Hash, []byte) {
	return c.TxID(env), nil
}

func (f vaultFormat) parse(_ context.Context, signed []byte, req *SubmitRequest) (*fastpay.Tx, error) {
	tx, err := f.rules.ParseTx(signed)
	if err != nil {
		return nil, err
	}
	env := tx.Envelope()
	if err := req.checkExpiry(env.ValidBefore); err != nil {
		return nil, err
	}
	if req.Envelope != "" && !strings.EqualFold(req.Envelope, hexutil.Encode(env.Encode())) {
		return nil, fmt.Errorf("%w: the envelope differs from the one in signed_tx", fastpay.NotPaymentTx)
	}
	parent, err := req.parent()
	if err != nil {
		return nil, err
	}
	return tx, checkParent(&env, parent)
}

func (r *SubmitRequest) checkExpiry(validBefore uint64) error {
	if r.Expiry != nil && *r.Expiry != validBefore {
		return httpkit.BadRequestf("expiry %d differs from the signed valid_before %d", *r.Expiry, validBefore)
	}
	return nil
}

// parent returns parent_qc_hash, or nil if the request has none.
func (r *SubmitRequest) parent() (*fastpay.ID, error) {
	if r.ParentQCHash == "" {
		return nil, nil
	}
	id, err := httpkit.ParseHash("parent_qc_hash", r.ParentQCHash)
	return &id, err
}

func checkParent(env *fastpay.Envelope, parent *fastpay.ID) error {
	if parent != nil && !slices.Contains(env.Parents, *parent) {
		return fmt.Errorf("%w: the envelope does not cite parent_qc_hash %s", fastpay.InvalidParentQC, parent)
	}
	return nil
}
