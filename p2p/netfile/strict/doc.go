// Package strict decodes TOML into a struct and gives precise errors: the line, the key, the expected type and, for an
// unknown key, the most similar known one. It is used for both the network file and a peer's configuration. [Text]
// normalizes the encoding of these and of all other text files that users edit.
package strict

import (
	"bytes"
	"reflect"

	"github.com/pelletier/go-toml/v2"
)

// Decode decodes TOML into the struct that v points to, after applying [Text]. Every key must match a field. The error
// names the line.
func Decode(data []byte, v any) error {
	data, err := Text(data)
	if err != nil {
		return err
	}
	d := toml.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return explain(reflect.TypeOf(v).Elem(), data, err)
	}
	return nil
}

// UnknownKey returns the error for a key that the struct v points to does not have. It suggests the most similar key in
// dotted form, as written on a command line.
func UnknownKey(v any, path []string) error {
	return unknownKey(reflect.TypeOf(v).Elem(), path, true)
}
