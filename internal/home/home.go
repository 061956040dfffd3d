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

// Names in a home.
const (
	configName  = "config.toml"
	networkName = "network.toml"
	keysName    = "keys"
	storeName   = "keystore"
	dataName    = "data"
	runName     = "run"
)

// ErrNoHome means that a directory is no home.
var ErrNoHome = errors.New("is not a peer's home directory")

// ErrTaken means that a directory cannot become a home.
var ErrTaken = errors.New("is not empty: choose another directory with --home")

// Home is an opened home. Not safe for concurrent use.
type Home struct {
	dir    string
	config Config
	read   Config            // as the file had it
	origin map[string]string // of the keys that are not at their default
	env    func(string) (string, bool)
	made   []string // paths that Create made, a folder before what is in it
}

// DefaultDir is the home of a person who names none: ALLEGRO_HOME, else the peer
// "default" where the system keeps a user's data.
func DefaultDir(getenv func(string) string) (string, error) {
	if dir := getenv("ALLEGRO_HOME"); dir != "" {
		return dir, nil
	}
	base := getenv("XDG_DATA_HOME")
	if runtime.GOOS == "windows" {
		// The roaming folder is copied between machines, and two copies of a wallet contradict each other.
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

// Create makes a home in a directory that does not exist or is empty, with a new
// transport key, and for a validator a new vote key. The error wraps [ErrTaken] if
// something is there; whatever the error, nothing of the home is left.
func Create(dir string, config Config) (*Home, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	h := &Home{dir: dir, config: config, origin: make(map[string]string), env: func(string) (string, bool) { return "", false }}
	switch entries, err := os.ReadDir(dir); {
	case errors.Is(err, fs.ErrNotExist):
		h.made = append(h.made, dir)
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
	// Of two processes that make the same home, one makes this folder.
	if err := private.Mkdir(filepath.Join(dir, keysName)); errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%s %w", dir, ErrTaken)
	} else if err != nil {
		return nil, fmt.Errorf("creating home directory: %w", err)
	}
	for _, name := range []string{keysName, storeName, dataName, runName, networkName, configName} {
		h.made = append(h.made, filepath.Join(dir, name))
	}
	if err := errors.Join(h.Own(filepath.Join(dir, keysName)), h.fill()); err != nil {
		return nil, errors.Join(err, h.Discard())
	}
	return h, nil
}

// fill makes what is in a new home.
func (h *Home) fill() error {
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
	// Last: a home that a crash left half made is none.
	return h.SaveConfig()
}

// Discard removes a home that [Create] has just made, for a caller that cannot
// finish what it is for. A home that was opened keeps everything.
func (h *Home) Discard() error {
	for _, path := range slices.Backward(h.made) {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("removing the incomplete home directory: %w", err)
		}
	}
	h.made = nil
	return nil
}

// Open reads a home's config, and what the environment sets over it. The error wraps
// [ErrNoHome] if there is none, and [ErrTaken] if [Create] could not make one there either.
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
	h := &Home{dir: dir, config: config, read: config, origin: make(map[string]string), env: lookupEnv}
	if err := h.noteFile(data); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err := h.applyEnv(lookupEnv); err != nil {
		return nil, err
	}
	return h, nil
}

// reread takes up what was changed in the file since the home was opened. Flags still win.
func (h *Home) reread() error {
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
	h.config, h.read, h.origin = now.config, now.read, now.origin
	return nil
}

// Edited reports whether config.toml says something else by now than when the home was opened.
func (h *Home) Edited() bool {
	_, config, err := readConfig(h.ConfigPath())
	return err != nil || !reflect.DeepEqual(config, h.read)
}

// noteFile notes which keys the file sets.
func (h *Home) noteFile(data []byte) error {
	var tables map[string]any
	if err := toml.Unmarshal(data, &tables); err != nil {
		return err
	}
	eachField(&h.config, func(key string, _ reflect.Value) {
		for table, content := range tables {
			keys, _ := content.(map[string]any) // or a list of tables
			for name := range keys {
				if strings.EqualFold(table+"."+name, key) { // as the decoder takes it
					h.origin[key] = OriginFile
				}
			}
		}
	})
	return nil
}

// Config is the config in force. The caller may change it before it runs the peer.
func (h *Home) Config() *Config { return &h.config }

// Validate reports the first fault of the config in force, and where that comes
// from: the file, a variable or a flag.
func (h *Home) Validate() error {
	err := h.config.Validate()
	if err == nil {
		return nil
	}
	where := h.ConfigPath()
	if f := new(fault); errors.As(err, &f) {
		if origin := h.origin[f.key]; origin != "" && origin != OriginFile {
			where = origin
		}
	}
	return fmt.Errorf("%s: %w", where, err)
}

// SaveConfig writes the config in force as a new file, whole or not at all, and with it what
// the environment or a flag has set: what people have written there is gone, see [Home.Set].
func (h *Home) SaveConfig() error {
	data, err := h.config.encode()
	if err != nil {
		return err
	}
	if err := write(h.ConfigPath(), data, 0o600, h.dir); err != nil { // a node's URL may hold an access token
		return err
	}
	h.read, err = parseConfig(data)
	return err
}

// Dir is the home's directory.
func (h *Home) Dir() string { return h.dir }

// ConfigPath is where the config file is.
func (h *Home) ConfigPath() string { return filepath.Join(h.dir, configName) }

// DataDir is where the peer's database is.
func (h *Home) DataDir() string { return filepath.Join(h.dir, dataName) }

// SecretPath is the file with the secret of the webhook; empty if none is named.
func (h *Home) SecretPath() string { return h.relative(h.config.Delivery.SecretFile) }

// relative completes a path of the config, which may be relative to the home.
func (h *Home) relative(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(h.dir, path)
}

// NetworkPath is where the network file is.
func (h *Home) NetworkPath() string { return filepath.Join(h.dir, networkName) }

// Network reads the network file, with the committees that have followed by what the home's peer has learnt.
func (h *Home) Network() (*netfile.File, error) {
	f, err := netfile.Load(h.NetworkPath())
	if err != nil {
		return nil, err
	}
	return f.Continue(h.DataDir())
}

// SaveNetwork writes the network file, whole or not at all.
func (h *Home) SaveNetwork(f *netfile.File) error {
	data, err := f.Encode()
	if err != nil {
		return err
	}
	return write(h.NetworkPath(), data, 0o644, h.dir)
}
