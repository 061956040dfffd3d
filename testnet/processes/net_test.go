//go:build e2e

package processes

import "testing"

func TestCommandErrorsContainNoToken(t *testing.T) {
	err := &CommandError{Args: []string{"init", "--chain", "https://node.example/token", "-o", "json"}, Code: 2, Stderr: "no space left"}
	if got, want := err.Error(), "allegro init --chain URL -o json ended with exit code 2: no space left"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
