package httpapi

import (
	"context"
	"net/http"
)

// VaultDemo is an optional capability of a [Demo] whose first payer may try to take its money back from a vault.
type VaultDemo interface {
	Demo
	// TakeBack returns the attempts of the latest scene that had any.
	TakeBack() DemoTakeBack
}

// DemoTakeBack describes the first payer's attempts to take its money back in the latest scene, and their consequences.
type DemoTakeBack struct {
	TxID     *string       `json:"tx_id"` // the payment that it tried to take back; null if there was no attempt
	Attempts []DemoAttempt `json:"attempts"`
	// NewAccount replaces the account that requested an exit. It is null until the scene has ended.
	NewAccount *DemoNewAccount `json:"new_account"`
	// FormerAccounts are the most recently replaced accounts, oldest first.
	FormerAccounts []string `json:"former_accounts"`
}

// DemoAttempt is one attempt to take the money back.
type DemoAttempt struct {
	How         string  `json:"how"`
	TempoTxHash string  `json:"tempo_tx_hash"`
	Became      *string `json:"became"`          // the outcome; null until it is known
	Included    *string `json:"included_height"` // null until a block includes it
	Ahead       bool    `json:"ahead"`           // the chain executed it before the payment
}

// DemoNewAccount is the account that the first payer uses in later scenes.
type DemoNewAccount struct {
	Address string `json:"address"`
	Amount  string `json:"amount"` // amount of the exit, which the development account also deposits for this account
	Ready   bool   `json:"ready"`  // the amount is spendable
}

func (s *Server) serveTakeBack(context.Context, *http.Request) (any, error) {
	if s.cfg.Demo == nil {
		return nil, noDemo()
	}
	var doc DemoTakeBack
	if s.vaultDemo != nil {
		doc = s.vaultDemo.TakeBack()
	}
	// Encode empty lists as [] instead of null.
	doc.Attempts, doc.FormerAccounts = append([]DemoAttempt{}, doc.Attempts...), append([]string{}, doc.FormerAccounts...)
	return doc, nil
}
