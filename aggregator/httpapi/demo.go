package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
)

// Demo replays the demo scene with the demo's own wallets. See also [VaultDemo].
type Demo interface {
	// Accounts returns the demo's accounts, or none if their keys are not public.
	Accounts() []DemoAccount
	// Play runs the scene once and reports each step as it happens, in order. An error explains why the scene cannot
	// run now, for example because an account is short of money.
	Play(ctx context.Context, report func(DemoEvent)) error
}

// DemoAccount is an account of the demo.
type DemoAccount struct {
	Name       string `json:"name"`
	Address    string `json:"address"`
	PrivateKey string `json:"private_key"` // 0x-hex; public
}

// DemoEvent has exactly one of its fields set.
type DemoEvent struct {
	Step *DemoStep
	Head *ChainHead
	Done *DemoDone
}

// DemoStep is a step of the scene. All hashes are tx ids, because a QC has no id of its own.
type DemoStep struct {
	Step         DemoStepName `json:"step"`
	Label        string       `json:"label"`
	Description  string       `json:"description"`
	TxHash       *string      `json:"tx_hash,omitempty"`
	QCHash       *string      `json:"qc_hash,omitempty"`
	ParentQCHash *string      `json:"parent_qc_hash,omitempty"`
	CertCount    *int         `json:"cert_count,omitempty"`
	TimestampMS  int64        `json:"timestamp_ms"` // since the start of the scene
}

// DemoStepName identifies a step.
type DemoStepName string

// The steps, in order.
const (
	StepAliceSubmit DemoStepName = "alice_submit_started"
	StepAliceQC     DemoStepName = "alice_qc_formed"
	StepBobImport   DemoStepName = "bob_import_qc"
	StepBobSubmit   DemoStepName = "bob_submit_started"
	StepBobQC       DemoStepName = "bob_qc_formed"
)

// DemoDone is the last event of a successful scene.
type DemoDone struct {
	Success          bool        `json:"success"`
	TotalMS          int64       `json:"total_ms"`
	StartBlockHeight uint64      `json:"start_block_height"`
	Verdict          DemoVerdict `json:"verdict"`
}

// DemoVerdict reports whether the QCs formed before the next block.
type DemoVerdict struct {
	QC1MarginMS *int64 `json:"qc1_margin_ms"` // time from the QC to the next block; null until that block is seen
	QC2MarginMS *int64 `json:"qc2_margin_ms"`
	HeightAtQC  uint64 `json:"height_at_qc"` // block height when the last QC formed
	Proved      bool   `json:"proved"`       // both QCs formed before the next block
}

// DemoAccounts lists the accounts of a demo.
type DemoAccounts struct {
	Accounts []DemoAccount `json:"accounts"`
}

// noDemo returns the error of the demo routes outside a demo.
func noDemo() error {
	return &Error{
		Status: http.StatusNotFound, Code: NoDemo, Message: "this network is not a demo, so its account keys are private",
		Hint: "run allegro demo",
	}
}

func (s *Server) serveDemoAccounts(context.Context, *http.Request) (any, error) {
	if s.cfg.Demo == nil {
		return nil, noDemo()
	}
	accounts := s.cfg.Demo.Accounts()
	if len(accounts) == 0 {
		return nil, &Error{Status: http.StatusNotFound, Code: NoDemo, Message: "this demo runs on a shared chain, so its account keys are private"}
	}
	return DemoAccounts{accounts}, nil
}

// demoError is the last event of a failed scene.
type demoError struct {
	Message string `json:"message"`
}

// serveChainedFlow replays the scene and streams its steps. Only one scene runs at a time, and its context ends when
// the client disconnects.
func (s *Server) serveChainedFlow(w http.ResponseWriter, r *http.Request) {
	if s.cfg.Demo == nil {
		s.kit.WriteError(w, noDemo())
		return
	}
	leave, err := s.kit.Enter(r)
	if err != nil {
		s.kit.WriteError(w, err)
		return
	}
	defer leave()
	select {
	case s.playing <- struct{}{}:
		defer func() { <-s.playing }()
	default:
		s.kit.WriteError(w, &Error{Status: http.StatusConflict, Code: DemoRunning, Message: "the scene is already running for another visitor", Hint: "watch it in the list of payments, then try again"})
		return
	}
	out := s.kit.NewStream(w)
	var mu sync.Mutex // guards out and failed, because the scene reports from several goroutines
	var failed error
	write := func(kind string, doc any) {
		mu.Lock()
		defer mu.Unlock()
		data, err := json.Marshal(doc)
		if err == nil && failed == nil {
			out.Event("", kind, data)
			err = out.Flush()
		}
		failed = errors.Join(failed, err)
	}
	if err := out.Comment("the scene starts right after a new block, once its accounts are funded"); err != nil {
		return // the client has disconnected
	}
	err = s.cfg.Demo.Play(r.Context(), func(e DemoEvent) {
		switch {
		case e.Step != nil:
			write("step", e.Step)
		case e.Head != nil:
			write("chain_head", e.Head)
		case e.Done != nil:
			write("done", e.Done)
		}
	})
	if err != nil {
		write("error", demoError{err.Error()})
	}
	if failed != nil {
		logger.Debugw("the client of the demo stream disconnected", "error", failed)
	}
}
