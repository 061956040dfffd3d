package demo

import (
	"context"
	"os/exec"
	"runtime"
	"time"
)

// browserWait is how long to wait for the browser launcher to fail. Some launchers run as long as the browser does.
const browserWait = 3 * time.Second

// OpenBrowser opens a URL in the user's browser.
func OpenBrowser(ctx context.Context, url string) error {
	words := []string{"xdg-open"}
	switch runtime.GOOS {
	case "darwin":
		words = []string{"open"}
	case "windows":
		words = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	cmd := exec.CommandContext(ctx, words[0], append(words[1:], url)...)
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(browserWait):
		return nil
	}
}
