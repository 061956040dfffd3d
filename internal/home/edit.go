package home

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// editWait is how long an edit waits for others: each takes as long as the disk.
const editWait = 10 * time.Second

// Set changes one key in the file, and returns it as the file then has it. All else there
// stays as people wrote it, and what the environment or a flag sets does not get into it. A
// valid file stays valid, and one with several faults can be mended key by key; the config in
// force stays as it is. Of several processes that do this at once, each finds what the others
// have set.
func (h *Home) Set(key, text string) (_ Setting, err error) {
	l, _, err := h.lock(context.Background(), editWait, editName, h.holder("", true))
	if errors.Is(err, ErrInUse) {
		return Setting{}, fmt.Errorf("%s %w: another process is editing it, try again", h.ConfigPath(), ErrInUse)
	}
	if err != nil {
		return Setting{}, err
	}
	defer func() { err = errors.Join(err, l.Free()) }()
	file, c, err := readConfig(h.ConfigPath())
	if err != nil {
		return Setting{}, err
	}
	if err := c.CheckUse(key); err != nil {
		return Setting{}, err
	}
	before := c.Validate()
	if err := c.Set(key, text); err != nil {
		return Setting{}, err
	}
	v, err := c.field(key)
	if err != nil {
		return Setting{}, err
	}
	if file, err = edited(file, key, v.Interface()); err != nil {
		return Setting{}, fmt.Errorf("%s: %w", h.ConfigPath(), err)
	}
	// The next start reads this text, in which another role can have other defaults.
	next, err := parseConfig(file)
	if err != nil {
		return Setting{}, fmt.Errorf("%s: %w", h.ConfigPath(), err)
	}
	err = next.Validate()
	if err != nil && before != nil { // perhaps of another key: what counts is this one by itself
		alone := DefaultConfig(next.Node.Role)
		err = errors.Join(alone.Set(key, text), alone.Validate())
	}
	if err != nil {
		return Setting{}, err
	}
	info, err := os.Stat(h.ConfigPath())
	if err != nil {
		return Setting{}, fmt.Errorf("config: %w", err)
	}
	return Setting{key, textOf(v), OriginFile}, write(h.ConfigPath(), file, keptMode(info), h.dir)
}

// readConfig reads a config file, as text and as what it says.
func readConfig(path string) ([]byte, Config, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, Config{}, fmt.Errorf("config: %w", err)
	}
	if file, err = strict.Text(file); err != nil {
		return nil, Config{}, fmt.Errorf("%s %w", path, err)
	}
	c, err := parseConfig(file)
	if err != nil {
		return nil, Config{}, fmt.Errorf("%s: %w", path, err)
	}
	return file, c, nil
}

// edited returns a file in which a key has a value, and all else is as it was.
func edited(file []byte, key string, value any) ([]byte, error) {
	at, err := find(file, key)
	if err != nil {
		return nil, err
	}
	text, err := valueText(file[at.from:at.to], value)
	if err != nil {
		return nil, err
	}
	return slices.Concat(file[:at.from], []byte(at.before+text+at.behind), file[at.to:]), nil
}

// spot is where a key's value stands in a file, or where it is to be put.
type spot struct {
	from, to       int
	before, behind string // what a value needs around it that is not there yet
}

// find finds the spot of a key. The file is one that parseConfig takes.
func find(file []byte, key string) (spot, error) {
	table, name, _ := strings.Cut(key, ".")
	// Without its table it is put at the end.
	at := spot{len(file), len(file), "\n[" + table + "]\n" + name + " = ", "\n"}
	if len(file) > 0 && !bytes.HasSuffix(file, []byte("\n")) {
		at.before = "\n" + at.before
	}
	var p unstable.Parser // the only one that tells where a value stands
	p.Reset(file)
	header := "" // of the table that the keys below it are of
	for p.NextExpression() {
		e := p.Expression()
		if e.Kind != unstable.KeyValue {
			header, _ = dotted(e)
			if strings.EqualFold(header, table) {
				_, end := dotted(e)
				at = lineBelow(file, end, name)
			}
			continue
		}
		path, _ := dotted(e)
		full, here := path, table+"."+name
		if header != "" {
			full, here = header+"."+path, name
		}
		switch {
		case strings.EqualFold(full, key):
			return valueOf(file, e), nil
		case strings.EqualFold(full, table): // table = { … }
			from := int(e.Value().Raw.Offset) + 1
			at = spot{from, from, name + " = ", ""}
			for inner := e.Value().Child(); inner != nil; inner = inner.Next() {
				if path, _ := dotted(inner); strings.EqualFold(path, name) {
					return valueOf(file, inner), nil
				}
				at = spot{end(inner), end(inner), ", " + name + " = ", ""}
			}
		case len(full) > len(table) && strings.EqualFold(full[:len(table)+1], table+"."):
			at = lineBelow(file, end(e), here)
		}
	}
	return at, p.Error()
}

// dotted is the key of a line or of a table's header, and where it ends.
func dotted(n *unstable.Node) (key string, end int) {
	var parts []string
	for it := n.Key(); it.Next(); {
		parts = append(parts, string(it.Node().Data))
		end = int(it.Node().Raw.Offset + it.Node().Raw.Length)
	}
	return strings.Join(parts, "."), end
}

// end is where a key with its value ends.
func end(n *unstable.Node) int { return int(n.Raw.Offset + n.Raw.Length) }

// valueOf is where the value behind a key stands.
func valueOf(file []byte, n *unstable.Node) spot {
	_, from := dotted(n)
	from += bytes.IndexByte(file[from:], '=') + 1
	from += len(file[from:]) - len(bytes.TrimLeft(file[from:], " \t"))
	return spot{from: from, to: end(n)}
}

// lineBelow is a new line for a key below the one in which something ends.
func lineBelow(file []byte, end int, key string) spot {
	if line := bytes.IndexByte(file[end:], '\n'); line >= 0 {
		end += line
	} else {
		end = len(file)
	}
	return spot{end, end, "\n" + key + " = ", ""}
}

// valueText writes a value that takes the place of another one, or of none.
func valueText(old []byte, value any) (string, error) {
	if items, list := value.([]string); list {
		return listText(old, items)
	}
	line, err := toml.Marshal(map[string]any{"v": value})
	return strings.TrimSuffix(strings.TrimPrefix(string(line), "v = "), "\n"), err
}

// listText writes a list in the place of another one, whose comments stay where they are: also
// those of items that are gone, since they may speak of more.
func listText(old []byte, items []string) (string, error) {
	var text strings.Builder
	written := 0
	write := func(upTo int) error {
		for ; written < upTo; written++ {
			item, err := valueText(nil, items[written])
			if err != nil {
				return err
			}
			text.WriteString("\n  " + item)
			if written < len(items)-1 {
				text.WriteByte(',')
			}
		}
		return nil
	}
	file := slices.Concat([]byte("v = "), old)
	itemEnd := -1 // of the item that was written last, if it is the one before in the old list
	comment := func(n *unstable.Node) {
		if itemEnd >= 0 && !bytes.Contains(file[itemEnd:n.Raw.Offset], []byte("\n")) {
			text.WriteByte(' ')
		} else {
			text.WriteString("\n  ")
		}
		text.Write(n.Data)
		itemEnd = -1
	}
	p := unstable.Parser{KeepComments: true}
	p.Reset(file)
	if len(old) > 0 && p.NextExpression() {
		for n := p.Expression().Value().Child(); n != nil; n = n.Next() {
			if n.Kind == unstable.Comment {
				comment(n)
				for more := n.Child(); more != nil; more = more.Next() {
					comment(more)
				}
				continue
			}
			itemEnd = -1
			if i := slices.Index(items[written:], string(n.Data)); i >= 0 {
				if err := write(written + i + 1); err != nil {
					return "", err
				}
				itemEnd = end(n)
			}
		}
	}
	if err := errors.Join(p.Error(), write(len(items))); err != nil {
		return "", err
	}
	if text.Len() == 0 {
		return "[]", nil
	}
	return "[" + text.String() + "\n]", nil
}
