package cli

import (
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// NoteIfAmbiguous prints a note if an amount, such as 2.500, is a thousand times larger in some countries' notation.
func NoteIfAmbiguous(cmd *Command, amount string) {
	if whole, ambiguous := netfile.AsThousands(amount); ambiguous {
		amount = strings.TrimSpace(amount)
		Note(cmd, "the point in %s is read as a decimal point: if you mean %s, write it without the point", amount, whole)
	}
}
