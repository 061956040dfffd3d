package main

import (
	"context"
	"errors"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/urfave/cli/v3"
)

// safe is a home's account with the vault of its network.
type safe struct {
	cmd     *cli.Command
	home    *home.Home
	file    *netfile.File
	rules   *fastpay.Rules
	chain   *tempo.Chain
	address common.Address // of the vault
	owner   common.Address
	payer   tempo.Payer  // has its key after unlock
	budget  *uint256.Int // what a sponsor still pays in fees; nil: there is no limit
}

// inVault runs an action on the vault of a home's network.
func inVault(ctx context.Context, cmd *cli.Command, action func(s *safe) error) error {
	s := &safe{cmd: cmd}
	var err error
	if s.home, err = openHome(cmd); err != nil {
		return err
	}
	if s.file, err = s.home.Network(); err != nil {
		return homeError(err)
	}
	if s.file.Chain.Lane != netfile.VaultLane {
		return fail(exitUsage, "the money of network %s is in ordinary accounts: %s has no vault", s.file.Name, s.home.NetworkPath())
	}
	if s.rules, err = s.file.Rules(); err != nil {
		return fail(exitUsage, "%w", err)
	}
	setting, account := s.home.Config().AccountSetting()
	if account == nil || *account == (netfile.Address{}) {
		return fail(exitUsage, "this home has no account: allegro account new --use makes one (%s)", setting)
	}
	s.address, s.owner = common.Address(s.file.Chain.Vault), common.Address(*account)
	s.payer = tempo.Payer{FeeToken: common.Address(s.file.Fees.FeeToken), MaxFee: s.rules.MaxFee()}
	config := s.home.Config().Chain
	if s.chain, err = tempo.Dial(ctx, config.RPC, tempo.Options{Backups: config.Backups, Vault: s.address}); err != nil {
		return fail(exitUsage, "%w", err)
	}
	defer s.chain.Close()
	return vaultError(action(s))
}

// vaultError gives an error of the chain its exit code.
func vaultError(err error) error {
	exit := new(exitError)
	switch {
	case err == nil, errors.As(err, &exit), errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, tempo.ErrReverted), errors.Is(err, tempo.ErrRefused):
		return fail(exitRejected, "%w", err)
	case errors.Is(err, tempo.ErrNotIncluded):
		return fail(exitDeadline, "%w: nothing has changed, try again", err)
	case errors.Is(err, tempo.ErrUnreachable):
		return fail(exitUnreachable, "%w", err)
	}
	return fail(exitUntold, "%w", err)
}

// vaultDocument says what a transaction has done to an account.
type vaultDocument struct {
	Schema  string          `json:"schema"`
	Vault   netfile.Address `json:"vault"`
	Account netfile.Address `json:"account"`
	TxHash  *string         `json:"chain_tx_hash"` // null if there was nothing to do
	Amount  *string         `json:"amount"`        // token units; null if it says nothing here
	Exit    *string         `json:"exit_time"`     // chain seconds from which an exit pays out; null if none was asked for

	Reserve  string           `json:"exit_reserve,omitempty"` // token units that a deposit has left outside for the fees of an exit
	File     string           `json:"file,omitempty"`         // written for a sponsor: nothing was sent
	Payments []settledPayment `json:"payments,omitempty"`
}

func (s *safe) document(account common.Address, hash common.Hash) vaultDocument {
	return vaultDocument{Schema: "allegro.vault/v1", Vault: netfile.Address(s.address), Account: netfile.Address(account), TxHash: hashText(hash)}
}

func (s *safe) tell(asJSON bool, doc vaultDocument, format string, args ...any) error {
	if asJSON {
		return writeJSON(s.cmd.Root().Writer, doc)
	}
	say(s.cmd.Root().Writer, format+"\n", args...)
	return nil
}

// unlock opens the key of the home's account, for the network's chain alone. Nobody is asked for a password before there is
// something to sign.
func (s *safe) unlock(ctx context.Context) error {
	id, err := s.chain.ChainID(ctx)
	if err != nil {
		return err
	}
	if id != s.rules.ChainID() {
		return withHint(fail(exitUsage, "the home's node is on chain %d, and its network on chain %d", id, s.rules.ChainID()), "set chain.rpc to a node of that chain")
	}
	if s.payer.Key != nil {
		return nil
	}
	password, err := accountPassword(ctx, s.cmd, s.home, false)
	if err != nil {
		return err
	}
	if s.payer.Key, err = s.home.AccountKey(s.owner, password); err != nil {
		return homeError(err)
	}
	return nil
}

// afford gets the home's account ready to pay a fee, if it can and may.
func (s *safe) afford(ctx context.Context, fee *uint256.Int) error {
	if s.budget != nil && fee.Gt(s.budget) {
		return fail(exitRejected, "the fee can be %s, and --at-most leaves %s", s.text(fee), s.text(s.budget))
	}
	outside, err := s.outside(ctx, s.payer.FeeToken, s.owner)
	if err != nil {
		return err
	}
	if outside.Lt(fee) {
		hint := "give it that much of " + s.payer.FeeToken.Hex()
		if slices.ContainsFunc(s.cmd.Flags, func(f cli.Flag) bool { return f.Names()[0] == "out" }) {
			hint += ", or add --out FILE and let somebody else pay with vault sponsor FILE"
		}
		return withHint(fail(exitUsage, "account %s has %s outside the vault, and the fee can be %s", s.owner, s.text(&outside), s.text(fee)), hint)
	}
	return s.unlock(ctx)
}

// affordable returns the home's account with prices that fit what it has outside, if the chain takes such prices now. If not,
// they are the lowest that it takes with the usual tip.
func (s *safe) affordable(ctx context.Context, gas uint64) (tempo.Payer, error) {
	outside, err := s.outside(ctx, s.payer.FeeToken, s.owner)
	if err != nil {
		return tempo.Payer{}, err
	}
	baseFee, err := s.chain.BaseFee(ctx)
	if err != nil {
		return tempo.Payer{}, err
	}
	if outside.Lt(tempo.Fee(gas, uint256.NewInt(baseFee))) {
		return s.payer.Within(gas, tippedFee(gas, baseFee)), nil
	}
	return s.payer.Within(gas, &outside), nil
}

// transact makes calls in the name of the home's account, if that can pay for them.
func (s *safe) transact(ctx context.Context, gas uint64, calls ...tx76.Call) (common.Hash, error) {
	payer, err := s.affordable(ctx, gas)
	if err != nil {
		return common.Hash{}, err
	}
	fee := payer.Fee(gas)
	if err := s.afford(ctx, fee); err != nil {
		return common.Hash{}, err
	}
	payer.Key = s.payer.Key // it is unlocked only now
	hash, err := s.chain.Transact(ctx, payer, gas, calls...)
	if err == nil && s.budget != nil {
		s.budget.Sub(s.budget, fee)
	}
	return hash, err
}

// outside reads what an account has of a token outside the vault.
func (s *safe) outside(ctx context.Context, token, owner common.Address) (uint256.Int, error) {
	head, err := s.chain.Header(ctx, tempo.Latest)
	if err != nil {
		return uint256.Int{}, err
	}
	return s.chain.BalanceAt(ctx, head.Number, head.Hash, token, owner)
}

// account reads an account in the vault.
func (s *safe) account(ctx context.Context, asset, owner common.Address) (a vault.Account, err error) {
	answer, err := s.chain.View(ctx, s.address, vault.EncodeAccount(asset, owner))
	if err != nil {
		return a, err
	}
	return vault.DecodeAccount(answer)
}

// text writes units of the fee token.
func (s *safe) text(units *uint256.Int) string { return netfile.FormatAmount(*units, tempo.Decimals) }

func (s *safe) assetOf() (netfile.Asset, error) {
	asset, err := s.file.AssetNamed(s.cmd.String("asset"))
	if err != nil {
		return asset, fail(exitUsage, "%w", err)
	}
	return asset, nil
}
