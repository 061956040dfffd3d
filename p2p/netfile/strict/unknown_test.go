package strict

import (
	"testing"
	"unicode/utf16"
)

type sample struct {
	P2P struct {
		Listen string `toml:"listen"`
	} `toml:"p2p"`
	Chain struct {
		RPC string `toml:"rpc"`
	} `toml:"chain"`
}

func TestUnknownKey(t *testing.T) {
	for _, c := range []struct {
		path []string
		want string
	}{
		{[]string{"p2p", "listn"}, "key p2p.listn is unknown: did you mean p2p.listen?"},
		{[]string{"chain", "listen"}, "key chain.listen is unknown: did you mean p2p.listen?"},
		{[]string{"rpc"}, "key rpc is unknown: did you mean chain.rpc?"},
		{[]string{"p2p", "completely"}, "key p2p.completely is unknown: the valid keys are listen"},
	} {
		if got := UnknownKey(new(sample), c.path).Error(); got != c.want {
			t.Errorf("%v: %s, want %s", c.path, got, c.want)
		}
	}
	if got, want := Decode([]byte("[p2p]\nlistn = ''\n"), new(sample)).Error(), "line 2: key p2p.listn is unknown: did you mean listen?"; got != want {
		t.Errorf("in a file: %s, want %s", got, want)
	}
}

func TestNearest(t *testing.T) {
	names := []string{"Dave", "edgar", "frank"}
	for name, want := range map[string]string{"dave": "Dave", "davé": "Dave", "edger": "edgar", "": "", "mallory": "", "grank": "frank"} {
		if got := Nearest(name, names); got != want {
			t.Errorf("nearest to %q is %q, want %q", name, got, want)
		}
	}
	if got := Nearest("dave", nil); got != "" {
		t.Errorf("nearest of none is %q", got)
	}
}

// A file decodes the same way in every supported encoding.
func TestDecodeReadsFilesSavedByEditors(t *testing.T) {
	const text = "[chain]\r\nrpc = 'é'\r\n"
	windows := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		windows = append(windows, byte(unit), byte(unit>>8))
	}
	for how, data := range map[string][]byte{"with a byte-order mark": []byte("\ufeff" + text), "as UTF-16": windows} {
		var got sample
		if err := Decode(data, &got); err != nil || got.Chain.RPC != "é" {
			t.Errorf("%s: %+v, %v", how, got, err)
		}
	}
}

// Errors name the typographic quotes and spaces that word processors insert.
func TestReasonNamesTheCharacter(t *testing.T) {
	for text, want := range map[string]string{
		"[chain]\nrpc = “http://x”":        `line 2: unexpected character U+201C '“' at start of value`,
		"[chain]\nrpc =\u00a0'x'":          "line 2: unexpected character U+00A0, a non-ASCII space, at start of value",
		"[chain]\n\u202frpc = 'x'\n":       "line 2: invalid character at start of key: U+202F, a non-ASCII space,",
		"[chain]\nrpc = =":                 "line 2: unexpected character U+003D '=' at start of value",
		"[chain]\nrpc":                     "line 2: expected '=' after key",
		"[chain]\nrpc = 'x' # \u00a0\nx\n": "line 3: expected '=' after key",
	} {
		if err := Decode([]byte(text), new(sample)); err == nil || err.Error() != want {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
