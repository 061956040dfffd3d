package health_test

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
)

// A component registers its check once, and every consumer sees the same result.
func ExampleRegistry() {
	conditions := health.New(time.Now, nil)
	age := 2 * time.Second // of the latest block
	conditions.Register("chain", func(health.Severity) health.Finding {
		return health.Head("127.0.0.1:8545", health.Block{Number: 50}, age, 5*time.Second)
	})
	fmt.Println(health.Worst(conditions.Conditions()))
	age = 16 * time.Second
	for _, c := range health.Standing(conditions.Conditions()) {
		fmt.Println(c.Name, c.Severity)
		fmt.Println(c)
	}
	// Output:
	// ok
	// chain down
	// the chain node at 127.0.0.1:8545 has reported no new block for 16s, since height 50: check that the chain node is running and that chain.rpc in config.toml points to it
}
