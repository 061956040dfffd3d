package home

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// Duration is a duration in the config, such as 720h or 1h30m.
type Duration time.Duration

// String formats the duration without trailing zero units.
func (d Duration) String() string {
	text := time.Duration(d).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// ParseDuration is [time.ParseDuration], and also accepts whole days, weeks and years of 365 days, such as 7d or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	if d, err := model.ParseDuration(text); err == nil {
		return time.Duration(d), nil
	}
	return time.ParseDuration(text)
}

// MarshalText implements [encoding.TextMarshaler].
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a duration such as 720h, 30d or 30m", text)
	}
	*d = Duration(parsed)
	return nil
}

// Size is a number of bytes in the config, such as 10GB. Units are powers of 1000.
type Size uint64

// units lists the size units, largest first.
var units = []struct {
	name  string
	bytes uint64
}{{"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"kB", 1e3}, {"B", 1}}

// String formats the size in the largest unit that divides it evenly.
func (s Size) String() string {
	for _, u := range units {
		if uint64(s)%u.bytes == 0 && (s > 0 || u.bytes == 1) {
			return fmt.Sprintf("%d%s", uint64(s)/u.bytes, u.name)
		}
	}
	panic("home: no unit divides a size") // unreachable: B divides every size
}

// MarshalText implements [encoding.TextMarshaler].
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Size) UnmarshalText(text []byte) error {
	for _, u := range units {
		digits, ok := strings.CutSuffix(string(text), u.name)
		if !ok {
			continue
		}
		n, err := strconv.ParseUint(strings.TrimSpace(digits), 10, 64)
		if err != nil || n > math.MaxUint64/u.bytes {
			break
		}
		*s = Size(n * u.bytes)
		return nil
	}
	return fmt.Errorf("%q is not a size: expected an integer with TB, GB, MB, kB or B, such as 10GB", text)
}
