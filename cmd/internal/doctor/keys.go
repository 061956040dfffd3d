package doctor

import (
	"errors"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// KeyState is the result of loading a home's keys.
type KeyState struct {
	Role     p2p.Role
	Identity error // error from loading the transport key
	VoteKey  error // error from loading a validator's vote key
	// Account is the role's account, or zero if none is configured.
	Account common.Address
	// NoPassword is set if no password file is configured. Password is the error from reading that file, and AccountKey
	// the error from opening the account.
	NoPassword bool
	Password   error
	AccountKey error
}

func measureKeys(h *home.Home) KeyState {
	s := KeyState{Role: h.Config().Node.Role}
	_, s.Identity = h.Identity()
	if s.Role == p2p.RoleValidator {
		_, s.VoteKey = h.VoteKey()
	}
	if _, account := h.Config().AccountSetting(); account != nil {
		s.Account = common.Address(*account)
	}
	if s.Account == (common.Address{}) {
		return s
	}
	password, named, err := h.Password()
	switch {
	case err != nil:
		s.Password = err
	case !named:
		s.NoPassword = true
		_, s.AccountKey = h.AccountFile(s.Account)
	default:
		_, s.AccountKey = h.AccountKey(s.Account, password)
	}
	return s
}

// Keys evaluates a home's keys.
func Keys(s KeyState, flag string) []Finding {
	const check = "keys"
	var out []Finding
	if s.Identity != nil {
		out = append(out, bad(Red, check, "restore it from a backup, or create one with allegro key new --kind p2p"+flag, "%v", s.Identity))
	}
	if errors.Is(s.VoteKey, home.ErrExported) {
		out = append(out, bad(Red, check, "delete this home once the validator runs in the new one", "%v", s.VoteKey))
	} else if s.VoteKey != nil {
		out = append(out, bad(Red, check, "put it back if it was moved, but do not use a copy, which could vote twice; a new key can vote from the next committee on", "%v", s.VoteKey))
	}
	setting, _ := (&home.Config{Node: home.Node{Role: s.Role}}).AccountSetting()
	switch {
	case setting == "": // an aggregator has no account
	case s.Account == (common.Address{}):
		out = append(out, bad(Red, check, "allegro account new --use"+flag, "%s is not set in config.toml", setting))
	case s.Password != nil:
		out = append(out, bad(Red, check, "write the password to the file given by keystore.password_file, with mode 0600", "%v", s.Password))
	case s.AccountKey != nil:
		out = append(out, bad(Red, check, "restore the account's file in keystore/, or correct the password", "%v", s.AccountKey))
	case s.NoPassword:
		out = append(out, bad(Yellow, check, "set keystore.password_file to a file with mode 0600", "the password of account %s must be typed at the terminal, so this peer cannot start as a service", s.Account))
	}
	if len(out) == 0 {
		out = append(out, green(check, "all keys for the role %s are usable", s.Role))
	}
	return out
}
