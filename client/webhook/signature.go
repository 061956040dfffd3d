package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
)

// The headers of a message, as defined by Standard Webhooks.
const (
	HeaderID        = "webhook-id"        // orders.MessageID; the same in every attempt
	HeaderTimestamp = "webhook-timestamp" // of this attempt, in Unix seconds
	HeaderSignature = "webhook-signature" // covers the id, the timestamp and the body
)

// sign returns a message's signature: "v1," and the base64 of the HMAC-SHA-256 of id.timestamp.body.
func sign(s Secret, id, timestamp string, body []byte) string {
	h := hmac.New(sha256.New, s.key)
	h.Write([]byte(id + "." + timestamp + "."))
	h.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(h.Sum(nil))
}
