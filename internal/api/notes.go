package api

import "github.com/allegro-p2p/allegro/client/notes"

// NoteDelivery says whether the text of a payment's note travels to the payee.
type NoteDelivery struct {
	Delivery notes.Delivery `json:"note_delivery,omitempty"` // left out if there was no text to send
}
