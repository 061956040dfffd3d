package strict

import (
	"bytes"
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"
)

// Reason returns the message of a TOML decoding error without its position.
func Reason(text []byte, err error) error {
	var bad *toml.DecodeError
	if !errors.As(err, &bad) {
		return err
	}
	reason := strings.TrimPrefix(bad.Error(), "toml: ")
	// The decoder reports only the first byte of a non-ASCII character.
	row, column := bad.Position()
	lines := bytes.Split(text, []byte("\n"))
	if row > len(lines) || column > len(lines[row-1]) {
		return errors.New(reason)
	}
	rest := lines[row-1][column-1:]
	c, _ := utf8.DecodeRune(rest)
	name := fmt.Sprintf("%U %q", c, c)
	if c > unicode.MaxASCII && unicode.IsSpace(c) {
		name = fmt.Sprintf("%U, a non-ASCII space,", c)
	}
	return errors.New(strings.Replace(reason, fmt.Sprintf("%U %q", rest[0], rest[0]), name, 1))
}

// explain rewrites a TOML decoding error for a file whose keys are the fields of root.
func explain(root reflect.Type, text []byte, err error) error {
	var unknown *toml.StrictMissingError
	if errors.As(err, &unknown) && len(unknown.Errors) > 0 {
		first := &unknown.Errors[0]
		line, _ := first.Position()
		return fmt.Errorf("line %d: %w", line, unknownKey(root, first.Key(), false))
	}
	var bad *toml.DecodeError
	if !errors.As(err, &bad) {
		return err
	}
	line, _ := bad.Position()
	reason := Reason(text, err)
	key := strings.Join(bad.Key(), ".")
	switch t, known := typeOf(root, bad.Key()); {
	case key == "":
		return fmt.Errorf("line %d: %w", line, reason)
	case known && !parsesText(t):
		return fmt.Errorf("line %d: key %s must be %s", line, key, expected(t))
	default:
		return fmt.Errorf("line %d: key %s: %w", line, key, reason)
	}
}

// parsesText reports whether t, or its element type, parses its own text and so produces its own error messages.
func parsesText(t reflect.Type) bool {
	text := reflect.TypeFor[encoding.TextUnmarshaler]()
	return reflect.PointerTo(t).Implements(text) || t.Kind() == reflect.Slice && parsesText(t.Elem())
}

// expected describes the TOML value that a key of type t requires.
func expected(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Int:
		return "a whole number without quotes"
	case reflect.Uint8:
		return "a whole number from 0 to 255"
	case reflect.Uint64:
		return "a whole number from 0 to 2^63-1"
	case reflect.Pointer:
		return expected(t.Elem())
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Struct {
			return "a list of tables under [[…]]"
		}
		return "a list of quoted strings"
	case reflect.Struct:
		return "a table under […]"
	default:
		return "a quoted string"
	}
}
