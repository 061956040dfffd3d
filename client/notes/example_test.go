package notes_test

import (
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/client/notes"
)

// A form can say before the payment that only the hash of a note would travel.
func ExampleFits() {
	fmt.Println(notes.Fits("Rent for May"), notes.Fits(strings.Repeat("ä", 300)))
	// Output: true false
}
