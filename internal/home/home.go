package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/private"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/pelletier/go-toml/v2"
)

// File and directory names in a home.
const (
	configName  = "config.toml"
	networkName = "network.toml"
	keysName    = "keys"
	storeName   = "keystore"
	dataName    = "data"
	runName     = "run"
)

// ErrNoHome means that a directory has no config.toml.
var ErrNoHome = errors.New("is not a peer's home directory")

// ErrTaken means that a home cannot be created because the directory is not empty.
var ErrTaken = errors.New("is not empty: choose another directory with --home")

// Home is an open home directory. It is not safe for concurrent use.
type Home struct {
	dir        string
	config     Config
	fileConfig Config            // without overrides
	origin     map[string]string // by key; absent for defaults
	env        func(string) (string, bool)
	created    []string // paths made by Create, parents first
}

// DefaultDir returns the default home directory: ALLEGRO_HOME if set, otherwise allegro/default in the system's
// directory for user data.
func DefaultDir(getenv func(string) string) (string, error) {
	if dir := getenv("ALLEGRO_HOME"); dir != "" {
		return dir, nil
	}
	base := getenv("XDG_DATA_HOME")
	if runtime.GOOS == "windows" {
		// Avoid the roaming folder: it is copied between machines, and two copies of a wallet sign conflicting
		// payments.
		if base = getenv("LOCALAPPDATA"); base == "" {
			return "", errors.New("no default home directory, specify one with --home: LOCALAPPDATA is not set")
		}
	}
	if base == "" {
		user, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("no default home directory, specify one with --home: %w", err)
		}
		base = filepath.Join(user, ".local", "share")
		if runtime.GOOS == "darwin" {
			base = filepath.Join(user, "Library", "Application Support")
		}
	}
	return filepath.Join(base, "allegro", "default"), nil
}

// Create creates a home in a missing or empty directory, with a new transport key and, for a validator, a new vote key.
// The error wraps [ErrTaken] if the directory is not empty. A failed call leaves nothing behind.
func Create(dir string, config Config) (*Home, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	h := &Home{dir: dir, config: config, origin: make(map[string]string), env: func(string) (string, bool) { return "", false }}
	switch entries, err := os.ReadDir(dir); {
	case errors.Is(err, fs.ErrNotExist):
		h.created = append(h.created, dir)
	case err != nil:
		return nil, fmt.Errorf("creating home directory: %w", err)
	case len(entries) > 0:
		return nil, fmt.Errorf("%s %w", dir, ErrTaken)
	}
	if err := MakeFolder(dir); err != nil {
		return nil, fmt.Errorf("creating home directory: %w", err)
	}
	if err := private.Adopt(dir); err != nil {
		return nil, fmt.Errorf("creating home directory: %w", err)
	}
	// If two processes create the same home, only one succeeds here.
	if err := private.Mkdir(filepath.Join(dir, keysName)); errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%s %w", dir, ErrTaken)
	} else if err != nil {
		return nil, fmt.Errorf("creating home directory: %w", err)
	}
	for _, name := range []string{keysName, storeName, dataName, runName, networkName, configName} {
		h.created = append(h.created, filepath.Join(dir, name))
	}
	if err := errors.Join(h.Own(filepath.Join(dir, keysName)), h.populate()); err != nil {
		return nil, errors.Join(err, h.Discard())
	}
	return h, nil
}

// populate creates the directories, keys and config of a new home.
func (h *Home) populate() error {
	for _, sub := range []string{storeName, dataName, runName} {
		if err := MakeFolder(filepath.Join(h.dir, sub)); err != nil {
			return fmt.Errorf("creating home directory: %w", err)
		}
	}
	if _, err := h.NewIdentity(); err != nil {
		return err
	}
	if h.config.Node.Role == p2p.RoleValidator {
		if err := h.NewVoteKey(); err != nil {
			return err
		}
	}
	// Write the config last, so that a crash cannot leave an incomplete home that opens.
	return h.SaveConfig()
}

// Discard removes a home that [Create] has just made. Callers use it when the rest of their setup fails. It does
// nothing for a home returned by [Open].
func (h *Home) Discard() error {
	for _, path := range slices.Backward(h.created) {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("removing the incomplete home directory: %w", err)
		}
	}
	h.created = nil
	return nil
}

// Open reads a home's config and applies overrides from the environment. The error wraps [ErrNoHome] if dir is not a
// home, and also [ErrTaken] if dir is not empty.
func Open(dir string, lookupEnv func(string) (string, bool)) (*Home, error) {
	path := filepath.Join(dir, configName)
	data, config, err := readConfig(path)
	if errors.Is(err, fs.ErrNotExist) {
		if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
			return nil, fmt.Errorf("%s %w, and %w", dir, ErrNoHome, ErrTaken)
		}
		return nil, fmt.Errorf("%s %w: create one with allegro init, or choose another with --home", dir, ErrNoHome)
	}
	if err != nil {
		return nil, err
	}
	h := &Home{dir: dir, config: config, fileConfig: config, origin: make(map[string]string), env: lookupEnv}
	if err := h.recordFileOrigins(data); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err := h.applyEnv(lookupEnv); err != nil {
		return nil, err
	}
	return h, nil
}

// reload reads the config file again and reapplies the overrides.
func (h *Home) reload() error {
	now, err := Open(h.dir, h.env)
	if err != nil {
		return err
	}
	for key, origin := range h.origin {
		if !strings.HasPrefix(origin, "--") {
			continue
		}
		text, err := h.config.Get(key)
		if err != nil {
			return err
		}
		if err := now.Override(key, text, origin); err != nil {
			return err
		}
	}
	h.config, h.fileConfig, h.origin = now.config, now.fileConfig, now.origin
	return nil
}

// Edited reports whether the settings in config.toml have changed since the home was opened.
func (h *Home) Edited() bool {
	_, config, err := readConfig(h.ConfigPath())
	return err != nil || !reflect.DeepEqual(config, h.fileConfig)
}

// recordFileOrigins records which keys the file sets.
func (h *Home) recordFileOrigins(data []byte) error {
	var tables map[string]any
	if err := toml.Unmarshal(data, &tables); err != nil {
		return err
	}
	eachField(&h.config, func(key string, _ reflect.Value) {
		for table, content := range tables {
			keys, _ := content.(map[string]any) // nil for an array of tables
			for name := range keys {
				if strings.EqualFold(table+"."+name, key) { // the decoder ignores case too
					h.origin[key] = OriginFile
				}
			}
		}
	})
	return nil
}

// Config returns the effective config. The caller may change it before running the peer.
func (h *Home) Config() *Config { return &h.config }

// Validate returns an error for the first invalid key of the effective config. The error names the value's source: the
// file, a variable or a flag.
func (h *Home) Validate() error {
	err := h.config.Validate()
	if err == nil {
		return nil
	}
	where := h.ConfigPath()
	if f := new(keyError); errors.As(err, &f) {
		if origin := h.origin[f.key]; origin != "" && origin != OriginFile {
			where = origin
		}
	}
	return fmt.Errorf("%s: %w", where, err)
}

// SaveConfig atomically replaces config.toml with the effective config, including overrides. The operator's comments
// are lost; [Home.Set] preserves them.
func (h *Home) SaveConfig() error {
	data, err := h.config.encode()
	if err != nil {
		return err
	}
	if err := write(h.ConfigPath(), data, 0o600, h.dir); err != nil { // a node's URL may hold an access token
		return err
	}
	h.fileConfig, err = parseConfig(data)
	return err
}

// Dir returns the home directory.
func (h *Home) Dir() string { return h.dir }

// ConfigPath returns the path of config.toml.
func (h *Home) ConfigPath() string { return filepath.Join(h.dir, configName) }

// DataDir returns the directory of the peer's database.
func (h *Home) DataDir() string { return filepath.Join(h.dir, dataName) }

// SecretPath returns the path of the webhook secret, or "" if none is configured.
func (h *Home) SecretPath() string { return h.resolve(h.config.Delivery.SecretFile) }

// resolve interprets a configured path relative to the home directory.
func (h *Home) resolve(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(h.dir, path)
}

// NetworkPath returns the path of network.toml.
func (h *Home) NetworkPath() string { return filepath.Join(h.dir, networkName) }

// Network reads the network file and adds the later committees that the peer has stored.
func (h *Home) Network() (*netfile.File, error) {
	f, err := netfile.Load(h.NetworkPath())
	if err != nil {
		return nil, err
	}
	return f.Continue(h.DataDir())
}

// SaveNetwork writes the network file atomically.
func (h *Home) SaveNetwork(f *netfile.File) error {
	data, err := f.Encode()
	if err != nil {
		return err
	}
	return write(h.NetworkPath(), data, 0o644, h.dir)
}
