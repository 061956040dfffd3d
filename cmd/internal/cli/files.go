package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/allegro-p2p/allegro/internal/home"
)

// WriteNew writes a file that only its owner can read. It never overwrites an existing file.
func WriteNew(path string, data []byte) error {
	err := home.WriteNew(path, data)
	switch {
	case errors.Is(err, fs.ErrExist):
		return Usagef("%s already exists: name a new file with --out", path)
	case errors.Is(err, os.ErrNotExist):
		return Usagef("%s cannot be written: create its directory first", path)
	}
	return HomeError(err)
}

// ReadInput reads the named file, or standard input for "-", and returns it with a label for messages. It reads at most
// limit+1 bytes, so that the caller can detect an oversized file.
func ReadInput(cmd *Command, name string, limit int64) (data []byte, label string, err error) {
	in := cmd.Root().Reader
	if name == "-" {
		name = "standard input"
	} else {
		file, err := os.Open(name)
		if err != nil {
			return nil, "", err
		}
		defer file.Close()
		in = file
	}
	data, err = io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", name, err)
	}
	return data, name, nil
}

// OutFile returns the value of --out, which is required.
func OutFile(cmd *Command) (string, error) {
	if cmd.String("out") == "" {
		return "", Usagef("%s requires --out FILE", strings.Join(cmd.Path()[1:], " "))
	}
	return cmd.String("out"), nil
}

// SaveJSON writes doc to the file that --out names, replacing it if it exists.
func SaveJSON(cmd *Command, doc any) error {
	var data bytes.Buffer
	if err := WriteJSON(&data, doc); err != nil {
		return WithCode(ExitInternal, err)
	}
	if err := home.WriteFile(cmd.String("out"), data.Bytes(), 0o644); err != nil {
		return Usagef("--out: %w", err)
	}
	return nil
}
