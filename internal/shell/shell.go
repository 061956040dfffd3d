// Package shell writes what the commands that a message proposes are made of: whoever reads
// one types it as it stands.
package shell

import (
	"runtime"
	"strings"
)

// Word quotes a text, such as a path, so that a shell reads it as one word. On Windows that shell
// is PowerShell.
func Word(s string) string {
	if runtime.GOOS == "windows" {
		return powerShellWord(s)
	}
	if plain(s, "/._-+:@%,=") {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// powerShellWord doubles typographic quotes too, since PowerShell ends a text at them.
func powerShellWord(s string) string {
	if plain(s, `\/._-+:=`) && s[0] != '-' {
		return s
	}
	for _, quote := range []string{"'", "‘", "’", "‚", "‛"} {
		s = strings.ReplaceAll(s, quote, quote+quote)
	}
	return "'" + s + "'"
}

// plain reports whether a text is a word of ASCII letters, digits and the given signs.
func plain(s, signs string) bool {
	return s != "" && strings.TrimFunc(s, func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(signs, r)
	}) == ""
}
