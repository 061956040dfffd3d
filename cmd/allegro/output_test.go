package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
	"github.com/allegro-p2p/allegro/fastpay"
)

func TestPrintError(t *testing.T) {
	err := cli.WithHint(cli.Fail(cli.ExitVerify, "qc.json does not verify: %w", fastpay.WrongCommittee), "get the network file")
	var text, document strings.Builder
	cli.PrintError(&text, err)
	if want := "allegro: qc.json does not verify: WRONG_COMMITTEE\n  hint: get the network file\n"; text.String() != want {
		t.Errorf("printed %q, want %q", text.String(), want)
	}
	cli.PrintError(&document, cli.FinalError(t.Context(), []string{"-o=json"}, err))
	var got cli.ErrorDocument
	decodeOne(t, document.String(), &got)
	if want := (cli.ErrorBody{Code: "wrong_committee", Message: "qc.json does not verify: WRONG_COMMITTEE", Hint: "get the network file"}); got.Error != want {
		t.Errorf("printed %+v, want %+v", got.Error, want)
	}
	text.Reset()
	cli.PrintError(&text, errors.New("the file says \x1b[2J\u009b1m\nallegro: ok\u202e"))
	if want := `allegro: the file says \x1b[2J\u009b1m` + "\n  " + `allegro: ok\u202e` + "\n"; text.String() != want {
		t.Errorf("printed %q, want %q", text.String(), want)
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := cli.FinalError(ctx, nil, cli.WithHint(errors.Join(cli.Fail(cli.ExitInternal, "waiting: %w", context.Canceled), errors.New("stopping: disk full")), "it goes on"))
	var text strings.Builder
	cli.PrintError(&text, err)
	if want := "allegro: interrupted\n  stopping: disk full\n  hint: it goes on\n"; text.String() != want {
		t.Errorf("printed %q, want %q", text.String(), want)
	}
	if cli.ExitCode(err) != cli.ExitInterrupted || cli.ErrorName(err) != "interrupted" {
		t.Errorf("ends in %d, %s", cli.ExitCode(err), cli.ErrorName(err))
	}
}

func TestInterruptedPaymentMayBeSigned(t *testing.T) {
	var text strings.Builder
	cli.PrintError(&text, wallet.SubmitError(context.Canceled, true, " --home alice"))
	if want := "hint: the payment may have been signed: check allegro tx list --home alice before you pay again\n"; !strings.HasSuffix(text.String(), want) {
		t.Errorf("printed %q, want %q at its end", text.String(), want)
	}
}

func TestDemoRefusesTooManyProcesses(t *testing.T) {
	command(t, nil, "demo", "--processes", "--validators", "50").expect(t, cli.ExitUsage, "50 validators: must be between 1 and 20")
}

func TestErrorCodes(t *testing.T) {
	for want, err := range map[string]error{
		"usage":               errors.New("flag provided but not defined: -x"),
		"internal":            cli.Fail(cli.ExitInternal, "disk full"),
		"verification_failed": cli.Fail(cli.ExitVerify, "too large"),
		"deadline":            cli.Fail(cli.ExitDeadline, "no quorum"),
		"rejected":            cli.Fail(cli.ExitRejected, "refused"),
		"unreachable":         cli.FinalError(t.Context(), []string{"-o=json"}, cli.Fail(cli.ExitUnreachable, "no answer")),
		"conflict":            cli.Fail(cli.ExitConflict, "two payments for one slot"),
		"interrupted":         fmt.Errorf("waiting: %w", context.Canceled),
		"insufficient_funds":  cli.Fail(cli.ExitRejected, "refused: %w", fastpay.InsufficientFunds),
	} {
		if got := cli.ErrorName(err); got != want {
			t.Errorf("code of %q is %s, want %s", err, got, want)
		}
	}
}

func TestOutputFlag(t *testing.T) {
	for _, args := range [][]string{
		{"version", "-o", "json", "--colour"}, {"version", "--colour", "--output", "json"}, {"version", "--output=json", "--colour"},
	} {
		var got cli.ErrorDocument
		r := command(t, nil, args...)
		r.expect(t, cli.ExitUsage)
		decodeOne(t, r.errors, &got)
		if got.Error.Code != "usage" || got.Error.Hint == "" {
			t.Errorf("%v ended in %+v", args, got)
		}
	}
	command(t, nil, "version", "--colour", "--", "-o", "json").expect(t, cli.ExitUsage, "allegro: flag provided")
	command(t, nil, "version", "-o", "yaml").expect(t, cli.ExitUsage, `output format "yaml" is unknown: use text or json`)
	command(t, nil, "version", "--colour").expect(t, cli.ExitUsage, "flag provided but not defined", "allegro version --help lists the flags")
}
