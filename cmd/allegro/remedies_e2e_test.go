//go:build e2e

package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// The error about a wrong or missing account leads to the right one, whether an argument or the configuration names it.
func TestWrongAccountErrorRemedyWorks(t *testing.T) {
	h, out := newHome(t, p2p.RoleClient), filepath.Join(t.TempDir(), "key.json")
	const other = "0x099D0D53D3614b679fa6F66A3188846A999dAd7E"
	listed := func(advice string) string {
		return strings.Fields(done(t, strings.Fields(advice)...))[0]
	}
	const list = "or choose one listed by allegro (account show --home .*)"
	advice := refused(t, list, "account", "export", "--out", out, "--home", h.Dir(), other)
	done(t, "account", "export", "--out", out, "--home", h.Dir(), listed(advice))

	done(t, "config", "set", "client.account", other, "--home", h.Dir())
	require.Contains(t, done(t, "account", "show", "--home", h.Dir()), "configure another account")
	advice = refused(t, list, "config", "validate", "--home", h.Dir())
	account := regexp.MustCompile(`(?m)^0x\w+`).FindString(done(t, strings.Fields(advice)...))
	done(t, "config", "set", "client.account", account, "--home", h.Dir())
	done(t, "config", "validate", "--home", h.Dir())

	v := newHome(t, p2p.RoleValidator)
	done(t, "config", "set", "validator.sponsor", "", "--home", v.Dir())
	advice = refused(t, "validator.sponsor is not set in config.toml: create an account with allegro (.*)", "config", "validate", "--home", v.Dir())
	done(t, append(strings.Fields(advice), "--light-kdf")...)
	done(t, "config", "validate", "--home", v.Dir())

	g, err := home.Create(filepath.Join(t.TempDir(), "home"), home.DefaultConfig(p2p.RoleAggregator))
	require.NoError(t, err)
	require.Contains(t, done(t, "account", "show", "--home", g.Dir()), "an aggregator needs none")
}
