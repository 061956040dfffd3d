package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Payment holds the fields of allegro.tx/v1 that a scene uses.
type Payment struct {
	TxID            string   `json:"tx_id"`
	Parents         []string `json:"parents"`
	Stage           *string  `json:"stage"`
	FirstSeenMicros *string  `json:"first_seen_unix_micros"`
	CertifiedMicros *string  `json:"certified_unix_micros"`
	HeightAtQC      *string  `json:"height_at_qc"`
	LeadMicros      *string  `json:"lead_micros"`
	IncludedHeight  *string  `json:"included_height"`
	ChainTxHash     *string  `json:"chain_tx_hash"`
	Signers         []string `json:"signers"`
	Votes           []struct {
		Validator  string  `json:"validator"`
		SeenMicros *string `json:"seen_unix_micros"`
	} `json:"votes"`
}

// sceneWait bounds each step of a scene, in addition to the blocks that the step waits for.
const sceneWait = 30 * time.Second

// File reads the network file.
func (n *Net) File() (*netfile.File, error) { return netfile.Load(n.NetworkPath()) }

// Play runs the [testnet.Scene] with the commands that users run, and writes the QC files into dir. It reports no
// [testnet.EventSubmitted]. In a vault the first client tries to take its money back, and cannot pay afterwards; see
// [testnet.TakeBack].
func (n *Net) Play(ctx context.Context, dir string, report func(testnet.Event)) (_ *testnet.Result, err error) {
	file, err := n.File()
	if err != nil {
		return nil, err
	}
	d := &driver{Net: n, qcDir: dir}
	if d.rules, err = file.Rules(); err != nil {
		return nil, err
	}
	if d.chain, err = tempo.Dial(ctx, n.ChainURL(), tempo.Options{Vault: d.rules.Committees()[0].Vault()}); err != nil {
		return nil, err
	}
	defer d.chain.Close()
	spec := &n.state.Spec
	s := &testnet.Scene{Driver: d, Accounts: spec.Clients, BlockTime: spec.BlockTime, Now: time.Now}
	for _, c := range spec.Clients {
		s.Clients = append(s.Clients, c.Name)
	}
	s.Report = func(e testnet.Event) {
		switch e.Kind {
		case testnet.EventSubmitted:
			return // the command returns only after the first vote
		case testnet.EventAccepted, testnet.EventCertified:
			e.Height = e.Hop.HeightAtQC
		}
		report(e)
	}
	if spec.kind().TakeBack && len(s.Clients) > 1 {
		var end func() error
		if s.TakeBack, end, err = d.prepareTakeBack(ctx, file, s.Clients[0]); err != nil {
			return nil, fmt.Errorf("preparing the attempts of %s: %w", s.Clients[0], err)
		}
		defer func() { err = errors.Join(err, end()) }()
	}
	res, err := s.Play(ctx)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return res, err
}

// driver is the [testnet.SceneDriver] that runs the allegro command in the clients' homes.
type driver struct {
	*Net
	chain *tempo.Chain
	rules *fastpay.Rules
	qcDir string
	edge  replica.BlockSeen
}

func (d *driver) AwaitEdge(ctx context.Context, name string) (uint64, error) {
	self, err := d.await(ctx, name, "block", 2*d.state.Spec.BlockTime+sceneWait)
	if err != nil {
		return 0, fmt.Errorf("waiting for a block: %w", err)
	}
	if self.Running == nil || self.Running.Chain.Height == nil || self.Running.Chain.HeadSeen == nil {
		return 0, errors.New("waiting for a block: the peer reports no height")
	}
	if err := testnet.AwaitBurst(ctx, d.state.Spec.BlockTime); err != nil {
		return 0, err
	}
	head, err := d.chain.Header(ctx, tempo.Latest) // faster than another command
	if err != nil {
		return 0, fmt.Errorf("waiting for a block: %w", err)
	}
	d.edge.Block.Number, d.edge.Seen = max(parseUint(self.Running.Chain.Height), head.Number), parseMicros(self.Running.Chain.HeadSeen)
	return d.edge.Block.Number, nil
}

// Height returns the edge, because another command would delay the scene.
func (d *driver) Height(string) uint64 { return d.edge.Block.Number }

func (d *driver) Pay(ctx context.Context, hop *testnet.Hop) error {
	var doc Payment
	err := d.commandJSON(ctx, hop.From, &doc, "pay", "--to", hop.To, "--amount", "10", "--note", hop.Name, "--wait", "accepted", "--timeout", sceneWait.String())
	if err != nil {
		return err
	}
	hop.ID, hop.Submitted = common.HexToHash(doc.TxID), parseMicros(doc.FirstSeenMicros)
	for _, p := range doc.Parents {
		hop.Parents = append(hop.Parents, common.HexToHash(p))
	}
	return nil
}

// Await runs as few commands as possible: one command waits for both the first vote and the QC.
func (d *driver) Await(ctx context.Context, name string, hop *testnet.Hop, stage fastpay.Stage, timeout time.Duration) error {
	if stage == fastpay.StageAccepted {
		stage = fastpay.StageCertified
	}
	if name == hop.To && stage == fastpay.StageCertified && !hop.Certified.IsZero() {
		return nil
	}
	var doc Payment
	err := d.commandJSON(ctx, name, &doc, "tx", "show", hop.ID.Hex(), "--wait", string(stage), "--timeout", cmp.Or(timeout, sceneWait).String())
	if err != nil || name != hop.To {
		return err
	}
	return doc.copyTo(hop)
}

func (p *Payment) copyTo(hop *testnet.Hop) error {
	if p.Stage != nil {
		hop.Stage = fastpay.Stage(*p.Stage)
	}
	for _, v := range p.Votes {
		if at := parseMicros(v.SeenMicros); hop.Accepted.IsZero() || at.Before(hop.Accepted) {
			hop.Accepted = at
		}
	}
	hop.Certified, hop.HeightAtQC, hop.Signers = parseMicros(p.CertifiedMicros), parseUint(p.HeightAtQC), p.Signers
	if p.LeadMicros != nil {
		lead, err := strconv.ParseInt(*p.LeadMicros, 10, 64)
		if err != nil {
			return fmt.Errorf("reading lead_micros: %w", err)
		}
		hop.NextBlock = hop.Certified.Add(time.Duration(lead) * time.Microsecond)
	}
	if hop.Stage.Rank() >= fastpay.StageIncluded.Rank() {
		hop.Included = parseUint(p.IncludedHeight)
		if p.ChainTxHash != nil {
			hop.ChainTx = common.HexToHash(*p.ChainTxHash)
		}
	}
	return nil
}

// VerifyQC writes the QC to a file and verifies the file against the client's network file.
func (d *driver) VerifyQC(ctx context.Context, name string, hop *testnet.Hop) (*fastpay.QC, error) {
	path := filepath.Join(d.qcDir, fmt.Sprintf("qc-%s-%s.json", hop.Name, name))
	if clients := d.state.Spec.Clients; name == clients[len(clients)-1].Name {
		path = filepath.Join(d.qcDir, fmt.Sprintf("qc-%s.json", hop.Name))
	}
	if _, err := d.Command(ctx, name, "qc", "get", hop.ID.Hex(), "--out", path); err != nil {
		return nil, err
	}
	if _, err := d.Command(ctx, name, "qc", "verify", path, "--network", filepath.Join(d.dir, name, networkName)); err != nil {
		return nil, err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return d.rules.ParseQCFile(data)
}

func (d *driver) Balance(ctx context.Context, name string) (uint256.Int, error) {
	self, err := d.await(ctx, name, "api", apiWait)
	if err != nil {
		return uint256.Int{}, err
	}
	if self.Account == nil {
		return uint256.Int{}, errors.New("the peer has no account")
	}
	head, err := d.chain.Header(ctx, tempo.Latest)
	if err != nil {
		return uint256.Int{}, err
	}
	lane := fastpay.Lane{ChainID: d.rules.ChainID(), Asset: testnet.Asset, Sender: common.Address(*self.Account)}
	account, err := d.chain.Account(ctx, head, lane.Asset, lane.Sender, lane.NonceKey(d.rules.Committees()[0]))
	return account.Balance, err
}

// Blocks returns the edge and, once the first payment is included, the block that followed its QC.
func (d *driver) Blocks(_ string, res *testnet.Result) []replica.BlockSeen {
	blocks := []replica.BlockSeen{d.edge}
	if first := res.Hops[0]; first.Included > 0 {
		blocks = append(blocks, replica.BlockSeen{Block: fastpay.Block{Number: first.HeightAtQC + 1}, Seen: first.NextBlock})
	}
	return blocks
}

// parseUint parses a decimal number. It returns 0 if the text is missing or invalid.
func parseUint(text *string) uint64 {
	if text == nil {
		return 0
	}
	n, err := strconv.ParseUint(*text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// parseMicros parses Unix microseconds. It returns the zero time if the text is missing.
func parseMicros(micros *string) time.Time {
	n := parseUint(micros)
	if n == 0 {
		return time.Time{}
	}
	return time.UnixMicro(int64(n))
}
