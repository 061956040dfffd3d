// Package shell quotes arguments for commands that messages suggest, so that users can paste them unchanged.
package shell

import (
	"runtime"
	"strings"
)

// Word quotes s so that a shell reads it as one word. On Windows it quotes for PowerShell.
func Word(s string) string {
	if runtime.GOOS == "windows" {
		return powerShellWord(s)
	}
	if plain(s, "/._-+:@%,=") {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// powerShellWord also doubles typographic quotes, since PowerShell treats them as string delimiters.
func powerShellWord(s string) string {
	if plain(s, `\/._-+:=`) && s[0] != '-' {
		return s
	}
	for _, quote := range []string{"'", "‘", "’", "‚", "‛"} {
		s = strings.ReplaceAll(s, quote, quote+quote)
	}
	return "'" + s + "'"
}

// plain reports whether s is non-empty and contains only ASCII letters, digits and the characters in signs.
func plain(s, signs string) bool {
	return s != "" && strings.TrimFunc(s, func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(signs, r)
	}) == ""
}
