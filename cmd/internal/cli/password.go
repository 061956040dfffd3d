package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"golang.org/x/term"
)

// PasswordFileFlag returns the flag --password-file with the given help text.
func PasswordFileFlag(usage string) Flag {
	return &StringFlag{Name: "password-file", Usage: usage}
}

// LightKDFFlag returns the flag --light-kdf, which selects a cheaper key derivation.
func LightKDFFlag() Flag {
	return &BoolFlag{Name: "light-kdf", Usage: "encrypt in about 0.1 s instead of 1 s; this also makes a password that you chose faster to guess"}
}

// KDF returns the key derivation cost that [LightKDFFlag] selects.
func KDF(cmd *Command) home.KDF {
	if cmd.Bool("light-kdf") {
		return home.LightKDF
	}
	return home.StandardKDF
}

// AccountPassword returns the password of the home's accounts from the first available source: --password-file, the
// file that the configuration names, or a prompt. If isNew is set, the password will encrypt a new key, so the prompt
// is repeated.
func AccountPassword(ctx context.Context, cmd *Command, h *home.Home, isNew bool) (string, error) {
	if path := cmd.String("password-file"); path != "" {
		password, err := home.ReadPassword(path)
		return password, HomeError(err)
	}
	password, ok, err := h.Password()
	if err != nil || ok {
		return password, HomeError(err)
	}
	password, err = AskPassword(ctx, cmd, "password of the accounts in "+h.Dir(), "--password-file")
	if err != nil || !isNew {
		return password, err
	}
	again, err := AskPassword(ctx, cmd, "repeat the password", "--password-file")
	if err != nil {
		return "", err
	}
	if again != password {
		return "", Usagef("the passwords do not match: nothing was changed, try again")
	}
	return password, nil
}

// AskPassword prompts for a password on the terminal. flag names the alternative for users without a terminal.
func AskPassword(ctx context.Context, cmd *Command, question, flag string) (string, error) {
	in, isFile := cmd.Root().Reader.(*os.File)
	if !isFile || !term.IsTerminal(int(in.Fd())) {
		return "", Usagef("cannot prompt for a password without a terminal (%s): name a file that contains it with %s", question, flag)
	}
	password, err := ReadHidden(ctx, in, cmd.Root().ErrWriter, question)
	switch {
	case errors.Is(err, context.Canceled):
		return "", err
	case errors.Is(err, io.EOF):
		return "", Usagef("no password was entered: type it, or name a file that contains it with %s", flag)
	case err != nil:
		return "", Fail(ExitInternal, "reading the password: %w", err)
	case password == "":
		return "", Usagef("the password is empty, so anyone with the files could use the account: choose a password")
	}
	return password, nil
}

// ReadHidden reads a line from a terminal without echoing it.
func ReadHidden(ctx context.Context, in *os.File, prompt io.Writer, question string) (string, error) {
	fd := int(in.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	fmt.Fprintf(prompt, "%s: ", format.Printable(question))
	type line struct {
		text []byte
		err  error
	}
	read := make(chan line, 1) // buffered, so that the reader does not block after a cancellation
	go func() {
		text, err := term.ReadPassword(fd)
		read <- line{text, err}
	}()
	select {
	case l := <-read:
		fmt.Fprintln(prompt)
		return string(l.text), l.err
	case <-ctx.Done():
		// A terminal read cannot be canceled and lasts until the process exits, so restore the echo here.
		fmt.Fprintln(prompt)
		return "", errors.Join(ctx.Err(), term.Restore(fd, state))
	}
}
