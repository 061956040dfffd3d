package fastpay

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Fields holds the amounts and chain times that an error's text mentions, so that a program can read them, or show them
// as tokens and dates, without parsing the text.
//
// An [InsufficientFunds] refusal that reports a shortfall has the amounts "spendable" (which may be negative), "needed",
// "confirmed", "certified_in" and "certified_out". It also has "spendable_in_all" if several payments could move the amount.
type Fields struct {
	// Template is the error's text with "{name}" in place of each amount and time.
	Template string            `json:"template"`
	Amounts  map[string]string `json:"amounts,omitempty"` // decimal, in units of the payment's asset
	Times    map[string]uint64 `json:"times,omitempty"`   // chain times, in Unix seconds
}

// Render fills in the template, using the given functions to format amounts and chain times.
func (f *Fields) Render(amount func(units string) string, time func(seconds uint64) string) string {
	var pairs []string
	for name, units := range f.Amounts {
		pairs = append(pairs, "{"+name+"}", amount(units))
	}
	for name, seconds := range f.Times {
		pairs = append(pairs, "{"+name+"}", time(seconds))
	}
	return strings.NewReplacer(pairs...).Replace(f.Template)
}

// FieldError is an error that carries [Fields]. [Errorf] creates it. A [Reject] from another peer has no fields, because
// only its code and text are sent.
type FieldError struct {
	Fields
	Err error // provides the text and the wrapped errors
}

// Error returns the text of Err.
func (e *FieldError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *FieldError) Unwrap() error { return e.Err }

// FieldsOf returns the fields of the first [FieldError] in err's chain, or nil if there is none. The template covers all of
// err's text, including any context that wrapping has added.
func FieldsOf(err error) *Fields {
	inner, ok := errors.AsType[*FieldError](err)
	if !ok {
		return nil
	}
	return &Fields{strings.Replace(err.Error(), inner.Error(), inner.Template, 1), inner.Amounts, inner.Times}
}

// Field is a named number that is passed to [Errorf]. The verb %v prints it as "N units" or "chain time N", and %d prints
// the number alone.
type Field struct {
	name    string
	units   *big.Int // nil for a chain time
	seconds uint64
}

// Units returns a field for an amount of the payment's asset.
func Units(name string, units *big.Int) Field { return Field{name: name, units: units} }

// ChainTime returns a field for a chain time.
func ChainTime(name string, seconds uint64) Field { return Field{name: name, seconds: seconds} }

// Format implements [fmt.Formatter].
func (f Field) Format(s fmt.State, verb rune) {
	var number any = f.seconds
	format := "chain time %d"
	if f.units != nil {
		number, format = f.units, "%d units"
	}
	if verb == 'd' {
		format = "%d"
	}
	fmt.Fprintf(s, format, number)
}

// placeholder prints as "{name}" under every verb.
type placeholder string

// Format implements [fmt.Formatter].
func (p placeholder) Format(s fmt.State, _ rune) { fmt.Fprintf(s, "{%s}", string(p)) }

// Errorf is like [fmt.Errorf], but returns a [FieldError] that carries the arguments of type [Field].
func Errorf(format string, args ...any) error {
	e := &FieldError{Fields{Amounts: map[string]string{}, Times: map[string]uint64{}}, fmt.Errorf(format, args...)}
	placeholders := slices.Clone(args)
	for i, arg := range args {
		f, ok := arg.(Field)
		switch {
		case !ok:
			continue
		case f.units != nil:
			e.Amounts[f.name] = f.units.String()
		default:
			e.Times[f.name] = f.seconds
		}
		placeholders[i] = placeholder(f.name)
	}
	e.Template = fmt.Errorf(format, placeholders...).Error()
	return e
}
