package notes_test

import (
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/client/notes"
)

// A form can warn before paying that the payee would receive only the note's hash.
func ExampleFits() {
	fmt.Println(notes.Fits("Rent for May"), notes.Fits(strings.Repeat("ä", 300)))
	// Output: true false
}
