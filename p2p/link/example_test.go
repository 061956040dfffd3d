package link_test

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"time"

	"github.com/allegro-p2p/allegro/p2p/link"
)

// A request and its response between two hosts with a round-trip time of 10 ms.
func Example() {
	upper := func(request []byte) ([]byte, error) { return bytes.ToUpper(request), nil }
	near, err := link.NewHost(10*time.Millisecond, upper)
	if err != nil {
		log.Fatal(err)
	}
	defer near.Close()
	far, err := link.NewHost(10*time.Millisecond, upper)
	if err != nil {
		log.Fatal(err)
	}
	defer far.Close()
	stream, err := near.Dial(context.Background(), far)
	if err != nil {
		log.Fatal(err)
	}
	start := time.Now()
	if err := stream.Send([]byte("hello")); err != nil {
		log.Fatal(err)
	}
	answer, err := stream.Receive()
	fmt.Println(string(answer), err, time.Since(start) >= 10*time.Millisecond)
	// Output: HELLO <nil> true
}
