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
	file := &logFile{path: path, problems: problems}
	if err := file.append(nil); err != nil {
		return nil, fmt.Errorf("log.file: %w", err)
	}
	logs := log.NewPipeReader()
	copied := make(chan error, 1)
	go func() {
		_, err := io.Copy(file, logs)
		copied <- err
	}()
	return func() error {
		err := errors.Join(logs.Close(), <-copied)
		return errors.Join(err, file.close())
	}, nil
}

// logFile is a log that outlasts a full disk and rotation by another program. It is not safe for concurrent use.
type logFile struct {
	path     string
	problems io.Writer
	file     *timberjack.Logger // nil while it is closed
	opened   os.FileInfo
	dropped  int // lines since the last successful write
}

// Write drops a line that cannot be written, because loggers block until their pipe is read.
func (l *logFile) Write(line []byte) (int, error) {
	switch err := l.append(line); {
	case err != nil:
		if l.dropped++; l.dropped == 1 {
			fmt.Fprintf(l.problems, "allegro: cannot log to %s: %v\n", l.path, err)
		}
	case l.dropped > 0:
		fmt.Fprintf(l.problems, "allegro: logging to %s again, lines lost: %d\n", l.path, l.dropped)
		l.dropped = 0
	}
	return len(line), nil
}

// append writes a line. It first opens the path again if that names another file by now.
func (l *logFile) append(line []byte) (err error) {
	if now, err := os.Stat(l.path); err == nil && os.SameFile(now, l.opened) {
		_, err = l.file.Write(line)
		return err
	}
	closed := l.close()
	l.file = &timberjack.Logger{Filename: l.path, MaxSize: maxLogFile, MaxBackups: oldLogFiles, FileMode: 0o600}
	if _, err = l.file.Write(line); err == nil {
		l.opened, err = os.Stat(l.path)
	}
	return errors.Join(closed, err)
}

func (l *logFile) close() (err error) {
	if l.file != nil {
		err = l.file.Close()
	}
	l.file, l.opened = nil, nil
	return err
}
