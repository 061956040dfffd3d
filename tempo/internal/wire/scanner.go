package wire

import (
	"bytes"
	"errors"
	"io"

	"github.com/go-faster/jx"
)

// Scanner splits JSON into values. It finds the end of an array without validating the contents, which takes a third of
// the time of [jx.Decoder.Raw]. That pass over a block's logs cannot be spread over cores, and decoding validates them anyway.
type Scanner struct {
	rest    []byte
	decoder jx.Decoder // reused for each key and value
}

var errSyntax = errors.New("invalid JSON")

// NewScanner returns a Scanner whose results alias text.
func NewScanner(text []byte) *Scanner { return &Scanner{rest: text} }

// Done reports whether only white space is left.
func (s *Scanner) Done() bool {
	for len(s.rest) > 0 && (s.rest[0] == ' ' || s.rest[0] == '\t' || s.rest[0] == '\r' || s.rest[0] == '\n') {
		s.rest = s.rest[1:]
	}
	return len(s.rest) == 0
}

// At reports whether c is the next byte other than white space.
func (s *Scanner) At(c byte) bool { return !s.Done() && s.rest[0] == c }

// Array reads an array. It calls element to read each element.
func (s *Scanner) Array(element func() error) error { return s.sequence('[', ']', element) }

// Object reads an object, and calls member with each key and the [Scanner.Value] after it.
func (s *Scanner) Object(member func(key []byte, value jx.Raw)) error {
	return s.sequence('{', '}', func() error {
		key, err := s.Value()
		if err == nil {
			s.decoder.ResetBytes(key)
			key, err = s.decoder.StrBytes()
		}
		if err == nil {
			err = s.consume(':')
		}
		if err != nil {
			return err
		}
		value, err := s.Value()
		if err == nil {
			member(key, value)
		}
		return err
	})
}

// Value returns the next value. It is valid JSON unless it is an array.
func (s *Scanner) Value() (value jx.Raw, err error) {
	if s.At('[') {
		value, err = leadingArray(s.rest)
	} else {
		s.decoder.ResetBytes(s.rest)
		value, err = s.decoder.Raw()
	}
	s.rest = s.rest[len(value):]
	return value, err
}

func (s *Scanner) sequence(opening, closing byte, item func() error) error {
	if err := s.consume(opening); err != nil {
		return err
	}
	for more := !s.At(closing); more; more = s.consume(',') == nil {
		if err := item(); err != nil {
			return err
		}
	}
	return s.consume(closing)
}

func (s *Scanner) consume(c byte) error {
	switch {
	case s.Done():
		return io.ErrUnexpectedEOF
	case s.rest[0] != c:
		return errSyntax
	}
	s.rest = s.rest[1:]
	return nil
}

// leadingArray returns text up to the bracket that matches its first byte.
func leadingArray(text []byte) ([]byte, error) {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = closingQuote(text, i)
		case '[':
			depth++
		case ']':
			if depth--; depth == 0 {
				return text[:i+1], nil
			}
		}
	}
	return nil, io.ErrUnexpectedEOF
}

// closingQuote returns the index of the quote that matches text[i], or len(text) if there is none.
func closingQuote(text []byte, i int) int {
	for {
		n := bytes.IndexByte(text[i+1:], '"')
		if n < 0 {
			return len(text)
		}
		i += 1 + n
		backslashes := 0
		for text[i-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return i
		}
	}
}
