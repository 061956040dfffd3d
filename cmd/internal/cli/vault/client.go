package vault

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// vaultClient combines the vault client for a home's account with the command that uses it.
type vaultClient struct {
	*vault.Client
	cmd   *cli.Command
	home  *home.Home
	file  *netfile.File
	rules *fastpay.Rules
	owner common.Address
}

// withVault calls action with a client for the vault of the home's network. budget may be nil.
func withVault(ctx context.Context, cmd *cli.Command, budget vault.Budget, action func(v *vaultClient) error) error {
	v := &vaultClient{cmd: cmd}
	var err error
	if v.home, err = cli.OpenHome(cmd); err != nil {
		return err
	}
	if v.file, err = v.home.Network(); err != nil {
		return cli.HomeError(err)
	}
	if v.rules, err = v.file.Rules(); err != nil {
		return cli.Usage(err)
	}
	setting, account := v.home.Config().AccountSetting()
	if account == nil || *account == (netfile.Address{}) {
		return cli.Usagef("this home has no account (%s): create one with allegro account new --use", setting)
	}
	v.owner = common.Address(*account)
	config := v.home.Config().Chain
	chain, err := tempo.Dial(ctx, config.RPC, tempo.Options{Backups: config.Backups, Vault: common.Address(v.file.Chain.Vault)})
	if err != nil {
		return cli.Usage(err)
	}
	defer chain.Close()
	v.Client, err = vault.New(vault.Config{
		Network: v.file, Rules: v.rules, Chain: chain, Account: v.owner, Budget: budget,
		Key:    sync.OnceValues(func() (*ecdsa.PrivateKey, error) { return v.unlock(ctx) }),
		Notify: func(message string) { fmt.Fprintf(cmd.Root().ErrWriter, "allegro: %s\n", format.Printable(message)) },
	})
	if err == nil {
		err = action(v)
	}
	if err == nil && !cmd.IsSet("out") {
		v.awaitPeer(ctx)
	}
	return v.exitError(err)
}

// peerTimeout limits how long a command waits for the home's peer to process its transaction.
const peerTimeout = 15 * time.Second

// awaitPeer waits until the home's running wallet has processed the finalized block, so that the next command sees the
// effect of this one.
func (v *vaultClient) awaitPeer(ctx context.Context) {
	if v.home.Config().Node.Role != p2p.RoleClient {
		return
	}
	peer := cli.DialNow(ctx, v.home)
	if peer == nil {
		return
	}
	defer peer.Close()
	if err := peer.Get(ctx, api.RouteFinal, "", url.Values{"timeout": {peerTimeout.String()}}, &struct{}{}); err != nil {
		cli.Note(v.cmd, "the running peer may not show this yet: %v", err)
	}
}

// unlock decrypts the key of the home's account.
func (v *vaultClient) unlock(ctx context.Context) (*ecdsa.PrivateKey, error) {
	password, err := cli.AccountPassword(ctx, v.cmd, v.home, false)
	if err != nil {
		return nil, err
	}
	key, err := v.home.AccountKey(v.owner, password)
	return key, cli.HomeError(err)
}

// exitError adds the exit code and the hint to an error of the vault client.
func (v *vaultClient) exitError(err error) error {
	if cli.HasCode(err) || err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	if e, ok := errors.AsType[*vault.FeeError](err); ok {
		hint := "fund the account with that amount of " + e.Token.Hex()
		if slices.ContainsFunc(v.cmd.Flags, func(f cli.Flag) bool { return f.Names()[0] == "out" }) {
			hint += ", or add --out FILE and have another account pay with vault sponsor FILE"
		}
		return cli.WithHint(cli.Usage(err), hint)
	}
	if e, ok := errors.AsType[*vault.BudgetError](err); ok {
		return cli.Fail(cli.ExitRejected, "the fee can be up to %s, and --at-most leaves %s", netfile.FormatAmount(e.Fee, tempo.Decimals), netfile.FormatAmount(e.Remaining, tempo.Decimals))
	}
	if e, ok := errors.AsType[*vault.WrongChainError](err); ok {
		return cli.WithHint(cli.Usagef("the configured node is on chain %d, but the network is on chain %d", e.Node, e.Network), "set chain.rpc to a node of the network's chain")
	}
	if e, ok := errors.AsType[*vault.TooEarlyError](err); ok {
		return cli.Fail(cli.ExitDeadline, "the exit cannot be completed before %s: run this command again then", format.Time(e.ExitTime))
	}
	if e, ok := errors.AsType[*vault.QCError](err); ok {
		return cli.WithHint(cli.WithCode(cli.ExitVerify, err), cli.InvalidQCHint(e.Err))
	}
	if _, ok := errors.AsType[*vault.UnreadError](err); ok {
		return cli.WithCode(cli.ExitOutcomeUnknown, err)
	}
	const renew = "its owner can write a new one"
	for _, c := range []struct {
		kind error
		code int
		hint string
	}{
		{vault.ErrInvalid, cli.ExitUsage, ""},
		{vault.ErrNotDeployed, cli.ExitInternal, ""},
		{vault.ErrNoExit, cli.ExitUsage, ""},
		{vault.ErrNotOwner, cli.ExitUsage, "the owner runs vault exit --out FILE, and you pay with allegro vault sponsor FILE"},
		{vault.ErrBadRequest, cli.ExitVerify, ""},
		{vault.ErrRequestExpired, cli.ExitDeadline, renew},
		{vault.ErrRequestStale, cli.ExitRejected, renew},
		{vault.ErrWouldFail, cli.ExitRejected, ""},
		{tempo.ErrReverted, cli.ExitRejected, ""},
		{tempo.ErrRefused, cli.ExitRejected, ""},
		{tempo.ErrUnreachable, cli.ExitUnreachable, ""},
	} {
		if errors.Is(err, c.kind) {
			return cli.WithHint(cli.Fail(c.code, "%w", err), c.hint)
		}
	}
	if errors.Is(err, tempo.ErrNotIncluded) {
		return cli.Fail(cli.ExitDeadline, "%w: nothing has changed, try again", err)
	}
	return cli.WithCode(cli.ExitOutcomeUnknown, err)
}

// vaultDocument describes the effect of a transaction on an account.
type vaultDocument struct {
	Schema  string          `json:"schema"`
	Vault   netfile.Address `json:"vault"`
	Account netfile.Address `json:"account"`
	TxHash  *string         `json:"chain_tx_hash"` // null if there was nothing to do
	Amount  *string         `json:"amount"`        // token units; null if it does not apply
	Exit    *string         `json:"exit_time"`     // chain seconds from which an exit pays out; null if none was requested

	Reserve  string           `json:"exit_reserve,omitempty"` // token units that a deposit left outside for the fees of an exit
	File     string           `json:"file,omitempty"`         // the request written for a sponsor; if set, nothing was sent
	Payments []settledPayment `json:"payments,omitempty"`
}

func (v *vaultClient) document(account common.Address, hash common.Hash) vaultDocument {
	return vaultDocument{Schema: "allegro.vault/v1", Vault: netfile.Address(v.Address()), Account: netfile.Address(account), TxHash: format.OptionalHash(hash)}
}

// writeRequest writes the file that --out names. advice is appended to the text output.
func (v *vaultClient) writeRequest(r *vault.Request, doc vaultDocument, advice string, asJSON bool) error {
	if err := cli.SaveJSON(v.cmd, r); err != nil {
		return err
	}
	doc.File = v.cmd.String("out")
	return cli.Result(v.cmd, asJSON, doc, "%s contains %s\nnothing was sent: until %s, anyone can send it and pay the gas with allegro vault sponsor%s", doc.File, r.Description, format.Time(r.Expiry), advice)
}

// asset returns the asset that --asset names.
func (v *vaultClient) asset() (netfile.Asset, error) {
	if _, err := cli.FlagValues(v.cmd, "asset"); err != nil {
		return netfile.Asset{}, err
	}
	asset, err := v.file.AssetNamed(v.cmd.String("asset"))
	if err != nil {
		return asset, cli.Usage(err)
	}
	return asset, nil
}
