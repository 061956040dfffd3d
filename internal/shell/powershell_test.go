package shell

import "testing"

func TestWordsForPowerShell(t *testing.T) {
	for text, want := range map[string]string{
		`C:\Users\carol`: `C:\Users\carol`,
		`C:\my shop`:     `'C:\my shop'`,
		"":               "''",
		"-a.b":           "'-a.b'",
		"@a,$b":          "'@a,$b'",
		"Bob's, Carol’s": "'Bob''s, Carol’’s'",
	} {
		if got := powerShellWord(text); got != want {
			t.Errorf("%q is written %s, want %s", text, got, want)
		}
	}
}
