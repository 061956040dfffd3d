package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"

	"github.com/DeRuina/timberjack"
	"github.com/allegro-p2p/allegro/internal/home"
	log "github.com/ipfs/go-log/v2"
	"golang.org/x/term"
)

// SetupLog sends logs to standard error with the configured levels and format. Libraries log only warnings and errors,
// unless the configuration names them.
func SetupLog(l home.Log, w io.Writer) {
	all, parts, err := l.Levels()
	if err != nil {
		all = "info" // the home has been validated
	}
	cfg := log.Config{Stderr: true, Level: log.LevelWarn, Format: log.PlaintextOutput}
	if f, ok := w.(*os.File); l.Format == home.LogJSON || l.Format == home.LogAuto && !(ok && term.IsTerminal(int(f.Fd()))) {
		cfg.Format = log.JSONOutput
	}
	log.SetupLogging(cfg)
	_ = log.SetLogLevelRegex("^allegro/", all) // the level has been checked
	for part, level := range parts {
		_ = log.SetLogLevelRegex("^(allegro/)?"+regexp.QuoteMeta(part)+"$", level)
	}
}

// Limits of the log file. 64 MB hold minutes of a busy validator's debug logs, or months at info level.
const (
	maxLogFile  = 64 // MB
	oldLogFiles = 3
)

// SetupLogFile copies logs to the home's log file, if one is configured, until the returned function is called.
func SetupLogFile(h *home.Home, problems io.Writer) (func() error, error) {
	path, err := h.MakeLog()
	if err != nil {
		return nil, err
	}
	if path == "" {
		return func() error { return nil }, nil
	}
	file := &timberjack.Logger{Filename: path, MaxSize: maxLogFile, MaxBackups: oldLogFiles, FileMode: 0o600}
	if _, err := file.Write(nil); err != nil {
		return nil, fmt.Errorf("log.file: %w", err)
	}
	logs := log.NewPipeReader()
	copied := make(chan error, 1)
	go func() {
		_, err := io.Copy(file, logs)
		if err != nil {
			// Loggers block until the pipe is read, so keep draining it.
			fmt.Fprintf(problems, "allegro: stopped logging to %s: %v\n", path, err)
			_, _ = io.Copy(io.Discard, logs)
		}
		copied <- err
	}()
	return func() error {
		err := errors.Join(logs.Close(), <-copied)
		return errors.Join(err, file.Close())
	}, nil
}
