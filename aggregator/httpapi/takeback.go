package httpapi

import (
	"context"
	"net/http"
)

// VaultDemo is a [Demo] whose first payer may try to take its money back from a vault.
type VaultDemo interface {
	Demo
	// TakeBack tells of the latest scene in which it did.
	TakeBack() DemoTakeBack
}

// DemoTakeBack is what the first payer of a demo tried in the latest scene, and how it goes on.
type DemoTakeBack struct {
	TxID     *string       `json:"tx_id"` // of the payment that it wanted back; null if it has not tried
	Attempts []DemoAttempt `json:"attempts"`
	// NewAccount replaces the account that asked for an exit; null until the scene has ended.
	NewAccount *DemoNewAccount `json:"new_account"`
	// FormerAccounts are the latest of those that were replaced, the oldest first.
	FormerAccounts []string `json:"former_accounts"`
}

// DemoAttempt is one way to take the money back.
type DemoAttempt struct {
	How         string  `json:"how"`
	TempoTxHash string  `json:"tempo_tx_hash"`
	Became      *string `json:"became"`          // null until the chain has told
	Included    *string `json:"included_height"` // null while no block has it
	Ahead       bool    `json:"ahead"`           // the chain executed it before the payment
}

// DemoNewAccount is the account with which the first payer goes on.
type DemoNewAccount struct {
	Address string `json:"address"`
	Amount  string `json:"amount"` // what the exit pays out, and the development account puts into this one
	Ready   bool   `json:"ready"`  // it can spend that
}

func (s *Server) serveTakeBack(context.Context, *http.Request) (any, error) {
	if s.cfg.Demo == nil {
		return nil, noDemo()
	}
	var doc DemoTakeBack
	if s.vaultDemo != nil {
		doc = s.vaultDemo.TakeBack()
	}
	// An empty list is not written as null.
	doc.Attempts, doc.FormerAccounts = append([]DemoAttempt{}, doc.Attempts...), append([]string{}, doc.FormerAccounts...)
	return doc, nil
}
