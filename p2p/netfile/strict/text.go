package strict

import (
	"errors"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text converts the content of a text file to UTF-8 without a byte-order mark. It accepts UTF-8 with or without one,
// and UTF-16 with one.
func Text(data []byte) ([]byte, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(text) {
		return nil, errors.New("is not saved as UTF-8: save it with that encoding")
	}
	return text, nil
}
