package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/man"
)

// ManCommand returns the command man.
func ManCommand() *Command {
	return &Command{
		Name:      "man",
		Usage:     "print the manual page of a command, or write all of them",
		ArgsUsage: "[COMMAND ...]",
		Description: "Prints the page in roff format. To read it: allegro man qc verify | man -l -\n" +
			"Without COMMAND, prints the main page. --dir writes all pages to a directory. If that is on the manual path, such\n" +
			"as /usr/local/share/man/man1, read them with: man allegro-qc-verify",
		Flags:  []Flag{&StringFlag{Name: "dir", Usage: "write all pages to `DIR`, creating it if necessary"}},
		Action: writeManual,
	}
}

// ExitMeanings describes each exit code for the manual.
var ExitMeanings = []struct {
	Code    int
	Meaning string
}{
	{ExitOK, "success"},
	{ExitInternal, "internal error or system failure"},
	{ExitUsage, "invalid flags, configuration or input; nothing was done"},
	{ExitVerify, "a QC, signature or password failed verification"},
	{ExitDeadline, "timeout: no quorum yet, the payment is EXPIRED, or the books are not up to date; demo: a block arrived before the QCs"},
	{ExitRejected, "the validators or the wallet refused the payment, or it is REJECTED or FAILED"},
	{ExitUnreachable, "no peer responded"},
	{ExitConflict, "the payment is CONFLICTED: another transaction took its slot or its funds"},
	{ExitOutcomeUnknown, "outcome unknown: the command signed, created or stored something, but its result is unknown or could not be printed; check standard error before you retry"},
	{ExitInUse, "the peer did not start, because another peer is running in its home"},
	{ExitInterrupted, "interrupted"},
}

// manualSections returns the sections of the main page that belong to no single command.
func manualSections() []man.Section {
	var codes []man.Term
	for _, e := range ExitMeanings {
		codes = append(codes, man.Term{Name: fmt.Sprint(e.Code), Meaning: e.Meaning})
	}
	return []man.Section{
		{Title: "ENVIRONMENT", Terms: []man.Term{
			{Name: "ALLEGRO_HOME", Meaning: "the default for --home"},
			{Name: "ALLEGRO_TABLE_KEY", Meaning: "sets a key of config.toml, for example ALLEGRO_P2P_LISTEN for p2p.listen. It overrides the file, and a flag overrides it. " +
				"allegro config show --origin prints the source of each value"},
			{Name: "GOLOG_LOG_LEVEL, GOLOG_LOG_FMT", Meaning: "log levels and log format (json, or nocolor or color for text), as in other libp2p programs. They override log.level and " +
				"log.format in config.toml; ALLEGRO_LOG_LEVEL and ALLEGRO_LOG_FORMAT override them"},
		}},
		{Title: "FILES", Text: "In a home directory:", Terms: []man.Term{
			{Name: "config.toml", Meaning: "the peer's configuration, with a comment on each key"},
			{Name: "network.toml", Meaning: "the definition of the network, shared by all its peers"},
			{Name: "contacts.toml", Meaning: "names of accounts"},
			{Name: "keys/", Meaning: "the transport key, a validator's vote key, and the accounts' password unless it is stored elsewhere"},
			{Name: "keystore/", Meaning: "the encrypted account keys"},
			{Name: "data/", Meaning: "the database: a validator's votes or a wallet's payments. Never run a copy of it: a validator could cast conflicting votes"},
			{Name: "run/", Meaning: "the lock and the control socket of the running peer"},
		}},
		{Title: "EXIT STATUS", Terms: codes},
	}
}

func writeManual(_ context.Context, cmd *Command) error {
	v := currentVersion()
	date := ""
	if v.VCS != nil {
		date, _, _ = strings.Cut(v.VCS.Time, "T")
	}
	manual := man.New(cmd.Root(), v.Version, date, manualSections()...)
	dir := cmd.String("dir")
	if dir == "" {
		page := strings.Join(append([]string{cmd.Root().Name}, cmd.Args().Slice()...), "-")
		if err := manual.Write(cmd.Root().Writer, page); err != nil {
			return WithHint(Usage(err), "allegro --help lists the commands")
		}
		return nil
	}
	if cmd.Args().Present() {
		return Usagef("--dir writes the pages of all commands: leave out %q", cmd.Args().First())
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return Fail(ExitInternal, "--dir: %w", err)
	}
	for _, page := range manual.Pages() {
		var text strings.Builder
		if err := manual.Write(&text, page); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, page+".1"), []byte(text.String()), 0o644); err != nil {
			return Fail(ExitInternal, "--dir: %w", err)
		}
	}
	fmt.Fprintf(cmd.Root().Writer, "%d pages in %s\n", len(manual.Pages()), dir)
	return nil
}
