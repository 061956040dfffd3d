//go:build e2e

package bench_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/testnet/bench"
)

// This computes the maximum rate at which four validators on this machine could certify payments.
func ExampleMeasureFloor() {
	floor, err := bench.MeasureFloor(context.Background(), bench.FloorConfig{Validators: 4, Dir: os.TempDir(), For: 50 * time.Millisecond})
	if err != nil {
		log.Fatal(err)
	}
	ceiling := floor.Signatures.Ceiling(bench.Work{Validators: 4, Quorum: 3, Batch: 64, Apart: true})
	fmt.Println(ceiling > 1)
	// Output: true
}
