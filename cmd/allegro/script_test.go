package main

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestMain lets the test program be allegro, in scripts and for whoever runs it under
// that name.
func TestMain(m *testing.M) {
	if os.Getenv("GORACE") == "" {
		// A program built for the race detector sleeps for a second when it ends.
		os.Setenv("GORACE", "atexit_sleep_ms=0")
	}
	// Most tests wait for blocks: more at a time than there are processors, unless -parallel says otherwise.
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	time.Local = time.UTC // files of testdata have times of day
	testscript.Main(m, map[string]func(){"allegro": main})
}
