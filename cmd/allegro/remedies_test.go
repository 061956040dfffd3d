package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/committee"
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/cmd/internal/vitals"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/stretchr/testify/require"
)

// refused runs a command line that must fail, and returns the last submatch of a pattern in its error. The tests in
// this file follow the remedy that an error suggests, and check that it works.
func refused(t *testing.T, proposes string, args ...string) string {
	t.Helper()
	r := command(t, nil, args...)
	require.NotEqual(t, cli.ExitOK, r.exit, "%q", args)
	found := regexp.MustCompile(proposes).FindStringSubmatch(r.errors)
	require.NotNil(t, found, "%q printed %s", args, r.errors)
	return found[len(found)-1]
}

// done runs a command line that must succeed, and returns its standard output and standard error.
func done(t *testing.T, args ...string) string {
	t.Helper()
	r := command(t, nil, args...)
	require.Equal(t, cli.ExitOK, r.exit, "%q printed %s", args, r.errors)
	return r.stdout + r.stderr
}

// The error for a non-empty directory does not suggest init, which would refuse it too.
func TestWrongFolderErrorRemedyWorks(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "notes"), nil, 0o600))
	r := command(t, nil, "id", "--home", folder)
	r.expect(t, cli.ExitUsage, folder+" is not a peer's home directory, and is not empty: choose another directory with --home")
	require.NotContains(t, r.errors, "init")
	refused(t, "choose another directory with --home", "init", "--role", "client", "--home", folder)
	done(t, "init", "--role", "client", "--home", filepath.Join(folder, "alice"))
	done(t, "id", "--home", filepath.Join(folder, "alice"))
}

// The error about a missing flag suggests only values that are valid for the home.
func TestMissingFlagErrorRemediesWork(t *testing.T) {
	h, out := newHome(t, p2p.RoleClient), filepath.Join(t.TempDir(), "p2p.key")
	export := []string{"key", "export", "--home", h.Dir(), "--kind", "p2p"}
	kind := refused(t, `requires a kind of key, got "": add (.*)`, "key", "new", "--home", h.Dir())
	again := append([]string{"key", "new", "--home", h.Dir()}, strings.Fields(kind)...)
	refused(t, "p2p.key already exists: move it away first", again...)
	require.NoError(t, os.Rename(h.IdentityPath(), out))
	done(t, again...)

	refused(t, "requires --out FILE", export...)
	refused(t, "already exists: name a new file with --out", append(export, "--out", out)...)
	deeper := filepath.Join(filepath.Dir(out), "copies", "p2p.key")
	refused(t, "create its directory first", append(export, "--out", deeper)...)
	require.NoError(t, os.Mkdir(filepath.Dir(deeper), 0o700))
	done(t, append(export, "--out", deeper)...)

	made := func(name string, more ...string) []string {
		return append([]string{"init", "--home", filepath.Join(filepath.Dir(out), name)}, more...)
	}
	refused(t, "add --role validator, client or aggregator", made("a")...)
	refused(t, "use validator, client or aggregator", made("a", "--role", "shop")...)
	refused(t, "a client has no page: omit --http", made("a", "--role", "client", "--http", "127.0.0.1:0")...)
	done(t, made("a", "--role", "client")...)
	refused(t, "omit --password-file", made("b", "--role", "aggregator", "--password-file", h.PasswordPath())...)
	refused(t, "use text or json", made("b", "--role", "aggregator", "-o", "yaml")...)
	done(t, made("b", "--role", "aggregator", "-o", "json")...)
}

// The errors of committee new lead from a bare name to a valid network.
func TestCommitteeNewErrorRemediesWork(t *testing.T) {
	folder := t.TempDir()
	id, network := filepath.Join(folder, "dave.json"), filepath.Join(folder, "network.toml")
	made := func(more ...string) []string {
		return append([]string{"committee", "new", "--network", network}, more...)
	}
	refused(t, "create one with --create NAME", made()...)
	refused(t, "hint: add a validator with --add ID.json; allegro id -o json prints", made("--create", "ours")...)
	require.NoError(t, os.WriteFile(id, []byte(command(t, nil, "id", "-o", "json", "--home", newHome(t, p2p.RoleClient).Dir()).stdout), 0o600))
	refused(t, "only a validator can join a committee", made("--create", "ours", "--add", id)...)
	require.NoError(t, os.WriteFile(id, []byte(command(t, nil, "id", "-o", "json", "--home", newHome(t, p2p.RoleValidator).Dir()).stdout), 0o600))
	refused(t, "use whole seconds, or a fraction of a second", made("--create", "ours", "--add", id, "--block-time", "1500ms")...)
	refused(t, "has already ended: choose a later start, such as now", made("--create", "ours", "--add", id, "--start", "2020-01-01T00:00:00Z")...)
	done(t, made("--create", "ours", "--add", id, "--block-time", "1s", "--start", "now")...)

	refused(t, "exists: name a new file with --network", made("--create", "ours", "--add", id)...)
	done(t, "committee", "new", "--network", network+".2", "--create", "ours", "--add", id)
	next := func(more ...string) []string { return made(append([]string{"--out", network + ".3"}, more...)...) }
	later := refused(t, `is before the end of epoch 1: choose (\S+) or later`, next("--start", "now+1h")...)
	done(t, next("--start", later)...)
	for _, tt := range []struct{ flag, wrong, asks, right string }{ // ASKED stands for the value that the error suggests
		{"--length", "1s", `it must exceed (\S+)`, "ASKED1ms"},
		{"--length", "100000h", "at most ([^,]+),", "ASKED"},
		{"--weight", "validator=0", `must be between 1 and 2\^32`, "validator=4294967296"},
		{"--weight", "validator", "is not NAME=W with a whole number", "validator=2"},
		{"--weight", "validater=2", "did you mean (.*)\\?", "ASKED=2"},
		{"--replace", id, "is not NAME=ID.json", "validator=" + id},
		{"--replace", "mallory=" + id, "the committee has (.*)", "ASKED=" + id},
	} {
		asked := refused(t, tt.asks, next(tt.flag, tt.wrong)...)
		done(t, next(tt.flag, strings.Replace(tt.right, "ASKED", asked, 1))...)
	}
	for wrong, asks := range map[string]string{"tomorrow": `use a date such as (\S+), Unix seconds`, "now-1h": `use now\+DURATION, such as (\S+)`} {
		example := refused(t, asks, next("--start", wrong)...)
		_, err := committee.ParseTime(example, time.Now())
		require.NoError(t, err)
	}
}

// The errors of devchain name the flags that fix them.
func TestDevchainErrorRemediesWork(t *testing.T) {
	key := "0x" + strings.Repeat("11", 32)
	refused(t, "omit it, or add --fork t3", "devchain", "--validator", key)
	refused(t, "use --fork t12, t6, t4 or t3", "devchain", "--fork", "t9")
	refused(t, "must be less than the 100000 blocks", "devchain", "--finality-lag", "100000")
	startDevchain(t, io.Discard, "--validator", key, "--fork", "t3", "--finality-lag", "99999").end()

	kept := []string{"--data", filepath.Join(t.TempDir(), "chain"), "--chain-id", "7"}
	startDevchain(t, io.Discard, kept...).end()
	resumed := append([]string{"devchain", "--listen", "127.0.0.1:0"}, kept[:2]...)
	refused(t, "runs with --chain-id 7, not 31337: use the same value", resumed...)
	refused(t, "only apply to a new chain: omit them", append(resumed, "--chain-id", "7", "--fund", aliceText+"=1")...)
	startDevchain(t, io.Discard, kept...).end()
}

// The errors about a balance in --alloc or --fund show the correct form.
func TestBalanceErrorRemedyWorks(t *testing.T) {
	token := tempo.PathUSD.Hex()
	for _, tt := range []struct{ wrong, wantErr, right string }{
		{`{"` + token + `": {"` + aliceText + `": 15}}`, `write its units like "10500000"`, `{"` + token + `": {"` + aliceText + `": "10500000"}}`},
		{`["` + token + `"]`, `write them like {"0x…": …}`, `{"` + token + `": {}}`},
		{`{"` + token + `": {}} {}`, "unexpected data after the balances: remove it", `{"` + token + `": {}}`},
		{`{"` + token + `": {}, "` + token + `": {}}`, "list its accounts together", `{"` + token + `": {}}`},
	} {
		_, err := localchain.ReadAlloc(write(t, "alloc.json", []byte(tt.wrong)))
		require.ErrorContains(t, err, tt.wantErr)
		_, err = localchain.ReadAlloc(write(t, "alloc.json", []byte(tt.right)))
		require.NoError(t, err)
	}
	require.ErrorContains(t, localchain.Fund(make(localchain.Allocation), aliceText), "expected ACCOUNT=TOKENS")
	require.NoError(t, localchain.Fund(make(localchain.Allocation), aliceText+"=15"))
}

// The guess for a mistyped command or flag, and the suggested help page, both exist.
func TestMistypedCommandGetsASuggestion(t *testing.T) {
	meant := refused(t, `did you mean (\w+)\?`, "verson")
	done(t, meant)
	help := refused(t, "hint: allegro (.*) lists the flags", "version", "--colour")
	done(t, strings.Fields(help)...)
	done(t, meant, refused(t, `did you mean (--\w+)\?`, meant, "--ouput", "json"), "json")

	s := newScene(t)
	file := write(t, "qc.json", s.file(t))
	refused(t, "name the network file with --network", "qc", "verify", file, "--network", file+".toml")
	done(t, "qc", "verify", file, "--network", s.networkPath(t))
}

// The example addresses and filters in the errors of metrics are valid.
func TestMetricsURLErrorRemediesWork(t *testing.T) {
	for _, wrong := range []string{"nowhere", "ftp://127.0.0.1:9460"} {
		_, err := vitals.ParseURL(wrong)
		require.ErrorContains(t, err, " like ")
		_, example, _ := strings.Cut(err.Error(), " like ")
		_, err = vitals.ParseURL(example)
		require.NoError(t, err)
	}
	_, err := vitals.Filter(true, "x")
	require.ErrorContains(t, err, "--filter "+vitals.Prefix+" lists all")
	all, err := vitals.Filter(true, "")
	require.NoError(t, err)
	same, err := vitals.Filter(false, vitals.Prefix)
	require.NoError(t, err)
	for _, name := range []string{vitals.Prefix + "height", "go_goroutines"} {
		require.Equal(t, all(vitals.Series{Name: name}), same(vitals.Series{Name: name}))
	}
}

// Suggested commands quote paths for a shell. On macOS the default home contains a space.
func TestSuggestedCommandQuotesAFolderWithASpace(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "Application Support")
	advice := refused(t, "hint: allegro (init .*) creates one", "id", "--home", dir)
	run := func(line string) {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", line).CombinedOutput()
		require.NoError(t, err, "%s: %s", line, out)
	}
	words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+strings.Replace(advice, "ROLE", "client", 1)).Output()
	require.NoError(t, err)
	done(t, strings.Split(strings.TrimSpace(string(words)), "\n")...)

	for _, name := range []string{"p2p.key", "password"} {
		require.NoError(t, os.Chmod(filepath.Join(dir, "keys", name), 0o644))
		run(refused(t, "others can read it: (chmod 600 .*)", "config", "validate", "--home", dir))
	}
	done(t, "config", "validate", "--home", dir)
}

// A suggested command keeps a note that starts with a dash from being parsed as a flag.
func TestANoteThatStartsWithADashIsTypedAsItIsShown(t *testing.T) {
	for _, note := range []string{"INV-7", "-x"} {
		require.NoError(t, understood("allegro request show --png FILE --home h "+cli.LastArg(note)))
	}
	require.Error(t, understood("allegro request show --png FILE --home h -x"))
}

// config set reports the faults that remain after each change.
func TestConfigurationIsFixedKeyByKey(t *testing.T) {
	h := newHome(t, p2p.RoleAggregator)
	require.NoError(t, os.WriteFile(h.ConfigPath(), []byte("[node]\nrole = 'aggregator'\n[chain]\nrpc = 'node'\n[log]\nlevel = 'loud'\n"), 0o600))
	output := done(t, "config", "set", "chain.rpc", "http://127.0.0.1:8545", "--home", h.Dir())
	require.Contains(t, output, `note: the peer cannot run with this configuration yet: `+h.ConfigPath()+`: log.level is "loud"`)
	require.NotContains(t, done(t, "config", "set", "log.level", "info", "--home", h.Dir()), "note")
}

// After following the errors of profile, only the running peer is missing.
func TestProfileErrorRemediesWork(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	profile := func(more ...string) []string {
		return append([]string{"profile", "--home", h.Dir(), "--out", filepath.Join(t.TempDir(), "profile")}, more...)
	}
	const noPeer = "no peer is running in home"
	for _, kind := range strings.Split(refused(t, "must be one of (.*)", profile("disk")...), ", ") {
		refused(t, noPeer, profile(kind)...)
	}
	refused(t, "omit --for", profile("heap", "--for", "2s")...)
	for _, asks := range []string{"at least (\\S+) ", "at most (\\S+)"} {
		refused(t, noPeer, profile("cpu", "--for", refused(t, asks, profile("cpu", "--for", "1500ms")...))...)
	}
}

// The notes and errors of list commands suggest working commands and flags.
func TestEmptyListHintsWork(t *testing.T) {
	h, err := home.Create(filepath.Join(t.TempDir(), "home"), home.DefaultConfig(p2p.RoleClient))
	require.NoError(t, err)
	require.NoError(t, h.SavePassword("secret"))
	show := []string{"account", "show", "--home", h.Dir()}
	advice := regexp.MustCompile("this home has no account: create one with allegro (.*)").FindStringSubmatch(done(t, show...))
	require.NotNil(t, advice)
	done(t, append(strings.Fields(advice[1]), "--light-kdf")...)
	require.Regexp(t, `^0x\w+  in use`, done(t, show...))

	ask := func(args ...string) error {
		list := cli.Command{Flags: cli.ListFlags(1), Writer: io.Discard, Action: func(_ context.Context, cmd *cli.Command) error {
			_, err := cli.ListQuery(cmd)
			return err
		}}
		return list.Run(t.Context(), append([]string{"list"}, args...))
	}
	require.ErrorContains(t, ask("--since", ""), "--since is empty: give it a value, or leave it out")
	require.NoError(t, ask("--since", "2026-12-24"))
	require.NoError(t, ask())
	var goesOn strings.Builder
	cli.PrintCursor(&cli.Command{ErrWriter: &goesOn}, new("00ff"))
	flag := regexp.MustCompile("there are more entries: continue with (.*)").FindStringSubmatch(goesOn.String())
	require.NotNil(t, flag)
	require.NoError(t, ask(strings.Fields(flag[1])...))
}

// After following the errors of committee propose, only the running validator is missing.
func TestCommitteeProposeErrorRemediesWork(t *testing.T) {
	h, folder := newHome(t, p2p.RoleValidator), t.TempDir()
	id := filepath.Join(folder, "dave.json")
	require.NoError(t, os.WriteFile(id, []byte(command(t, nil, "id", "-o", "json", "--home", h.Dir()).stdout), 0o600))
	done(t, "committee", "new", "--network", h.NetworkPath(), "--create", "ours", "--add", id)
	const notRunning = `is not running\s+hint: start it: (allegro validator run .*)`
	propose := func(more ...string) []string {
		return append([]string{"committee", "propose", "--home", h.Dir()}, more...)
	}
	refused(t, "use the default start, or one far enough after", propose("--start", "now+1h")...)
	require.NoError(t, understood(refused(t, notRunning, propose()...)))
	refused(t, notRunning, propose("--start", "now+48h")...)
	for _, asks := range []string{"must be more than the network's max_life, ([^,]+),", "at most (.*)"} {
		length, err := time.ParseDuration(refused(t, asks, propose("--length", "1s")...))
		require.NoError(t, err)
		if strings.HasPrefix(asks, "must be more") {
			length += time.Second
		}
		refused(t, notRunning, propose("--length", length.String())...)
	}

	shop := newHome(t, p2p.RoleClient)
	require.NoError(t, os.Link(h.NetworkPath(), shop.NetworkPath()))
	for _, args := range [][]string{{"committee", "propose"}, {"committee", "approve", "0x1d"}} {
		refused(t, "name a validator's home with --home", append(args, "--home", shop.Dir())...)
		refused(t, notRunning, append(args, "--home", h.Dir())...)
	}

	export := []string{"committee", "export", "--home", h.Dir()}
	refused(t, "requires --out FILE", export...)
	done(t, append(export, "--out", filepath.Join(folder, "network.toml"))...)
}

// key rotate refuses a key without a seat, and explains how to replace it instead.
func TestVoteKeyWithoutASeatErrorRemedyWorks(t *testing.T) {
	h, other := newHome(t, p2p.RoleValidator), newHome(t, p2p.RoleValidator)
	id := write(t, "edgar.json", []byte(command(t, nil, "id", "-o", "json", "--home", other.Dir()).stdout))
	done(t, "committee", "new", "--network", h.NetworkPath(), "--create", "ours", "--add", id)
	advice := refused(t, "hint: move the old key away, then create a new one with allegro (.*)", "key", "rotate", "--home", h.Dir())
	require.NoError(t, os.Rename(h.VoteKeyPath(), h.VoteKeyPath()+".old"))
	done(t, strings.Fields(advice)...)
}

// The commands that a health condition suggests get the peer's --home, which the peer itself does not add.
func TestAConditionProposesCommandsForItsHome(t *testing.T) {
	stopped := health.Bad(health.Down, "run allegro account resume 0x1d", "another wallet pays")
	others := health.Term(1, time.Unix(0, 0), time.Unix(1, 0), time.Time{}, time.Unix(2, 0))
	problems := cli.Problems(newApp(), &api.Self{Home: "h", Running: &api.Running{Problems: []string{stopped.String(), others.String()}}})
	require.Equal(t, "another wallet pays: run allegro account resume --home h 0x1d", problems[0])
	require.Equal(t, others.String(), problems[1], "each operator has a different home")
}
