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

// editWait is how long an edit waits for concurrent edits, each of which waits for a disk sync.
const editWait = 10 * time.Second

// Set changes one key in config.toml and returns the stored setting. It preserves the rest of the file, including
// comments, and never writes overrides from the environment or flags. The effective config does not change.
//
// Set does not make a valid file invalid, and lets a file with several errors be fixed key by key. Concurrent calls
// from different processes are serialized.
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
	if file, err = replaceValue(file, key, v.Interface()); err != nil {
		return Setting{}, fmt.Errorf("%s: %w", h.ConfigPath(), err)
	}
	// Validate the text that the next start will read: a changed role changes the defaults.
	next, err := parseConfig(file)
	if err != nil {
		return Setting{}, fmt.Errorf("%s: %w", h.ConfigPath(), err)
	}
	err = next.Validate()
	if err != nil && before != nil { // the error may concern another key, so validate this one alone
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

// readConfig returns the text of a config file and its parsed content.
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

// replaceValue returns file with key set to value and everything else unchanged.
func replaceValue(file []byte, key string, value any) ([]byte, error) {
	at, err := findValue(file, key)
	if err != nil {
		return nil, err
	}
	text, err := valueText(file[at.from:at.to], value)
	if err != nil {
		return nil, err
	}
	return slices.Concat(file[:at.from], []byte(at.prefix+text+at.suffix), file[at.to:]), nil
}

// valueSpan is the byte range of a key's value in a file, or the position at which to insert it.
type valueSpan struct {
	from, to       int
	prefix, suffix string // text to add around the value if the key is new
}

// findValue locates a key's value in a file that parseConfig accepts.
func findValue(file []byte, key string) (valueSpan, error) {
	table, name, _ := strings.Cut(key, ".")
	// If the table is missing, append it to the file.
	at := valueSpan{len(file), len(file), "\n[" + table + "]\n" + name + " = ", "\n"}
	if len(file) > 0 && !bytes.HasSuffix(file, []byte("\n")) {
		at.prefix = "\n" + at.prefix
	}
	var p unstable.Parser // the only parser that reports offsets
	p.Reset(file)
	header := "" // the current table
	for p.NextExpression() {
		e := p.Expression()
		if e.Kind != unstable.KeyValue {
			header, _ = dottedKey(e)
			if strings.EqualFold(header, table) {
				_, end := dottedKey(e)
				at = lineBelow(file, end, name)
			}
			continue
		}
		path, _ := dottedKey(e)
		full, here := path, table+"."+name
		if header != "" {
			full, here = header+"."+path, name
		}
		switch {
		case strings.EqualFold(full, key):
			return valueOf(file, e), nil
		case strings.EqualFold(full, table): // table = { … }
			from := int(e.Value().Raw.Offset) + 1
			at = valueSpan{from, from, name + " = ", ""}
			for inner := e.Value().Child(); inner != nil; inner = inner.Next() {
				if path, _ := dottedKey(inner); strings.EqualFold(path, name) {
					return valueOf(file, inner), nil
				}
				at = valueSpan{nodeEnd(inner), nodeEnd(inner), ", " + name + " = ", ""}
			}
		case len(full) > len(table) && strings.EqualFold(full[:len(table)+1], table+"."):
			at = lineBelow(file, nodeEnd(e), here)
		}
	}
	return at, p.Error()
}

// dottedKey returns the key of a key-value pair or table header, and the offset of its end.
func dottedKey(n *unstable.Node) (key string, end int) {
	var parts []string
	for it := n.Key(); it.Next(); {
		parts = append(parts, string(it.Node().Data))
		end = int(it.Node().Raw.Offset + it.Node().Raw.Length)
	}
	return strings.Join(parts, "."), end
}

// nodeEnd returns the offset at which a node ends.
func nodeEnd(n *unstable.Node) int { return int(n.Raw.Offset + n.Raw.Length) }

// valueOf returns the span of the value in a key-value pair.
func valueOf(file []byte, n *unstable.Node) valueSpan {
	_, from := dottedKey(n)
	from += bytes.IndexByte(file[from:], '=') + 1
	from += len(file[from:]) - len(bytes.TrimLeft(file[from:], " \t"))
	return valueSpan{from: from, to: nodeEnd(n)}
}

// lineBelow returns the span for inserting key on a new line, after the line that contains the offset end.
func lineBelow(file []byte, end int, key string) valueSpan {
	if line := bytes.IndexByte(file[end:], '\n'); line >= 0 {
		end += line
	} else {
		end = len(file)
	}
	return valueSpan{end, end, "\n" + key + " = ", ""}
}

// valueText encodes a value that replaces old, which may be empty.
func valueText(old []byte, value any) (string, error) {
	if items, list := value.([]string); list {
		return listText(old, items)
	}
	line, err := toml.Marshal(map[string]any{"v": value})
	return strings.TrimSuffix(strings.TrimPrefix(string(line), "v = "), "\n"), err
}

// listText encodes a list that replaces old, and keeps old's comments in place. It also keeps the comments of removed
// items, since they may apply to other items too.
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
	itemEnd := -1 // end offset in old of the last item written, if that is the preceding node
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
				itemEnd = nodeEnd(n)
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
