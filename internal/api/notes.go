package api

import "github.com/allegro-p2p/allegro/client/notes"

// NoteDelivery reports whether the payee receives the text of a payment's note.
type NoteDelivery struct {
	Delivery notes.Delivery `json:"note_delivery,omitempty"` // left out if there was no text to send
}
