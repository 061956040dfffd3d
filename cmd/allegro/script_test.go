package main

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestMain makes the test binary act as allegro when it is run under that name.
func TestMain(m *testing.M) {
	if os.Getenv("GORACE") == "" {
		// By default, a binary built with the race detector sleeps for a second before it exits.
		os.Setenv("GORACE", "atexit_sleep_ms=0")
	}
	// Most tests wait for blocks, so run more at once than there are CPUs. An explicit -parallel overrides this.
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	time.Local = time.UTC // expected output contains times of day
	testscript.Main(m, map[string]func(){"allegro": main})
}
