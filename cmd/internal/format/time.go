package format

import (
	"fmt"
	"strconv"
	"time"
)

// Time writes Unix seconds as a date, or as they are if there is none.
func Time(seconds uint64) string {
	if date := RFC3339(seconds); date != "" {
		return date
	}
	return strconv.FormatUint(seconds, 10)
}

// Millis writes a duration in milliseconds with thousands separators, with one
// decimal below a second.
func Millis(d time.Duration) string {
	sign := ""
	if d < 0 {
		sign, d = "-", -d
	}
	if d < time.Second {
		return fmt.Sprintf("%s%.1f", sign, float64(d.Microseconds())/1000)
	}
	digits := fmt.Sprint(d.Milliseconds())
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return sign + digits
}

// RFC3339 writes chain seconds as a date, "" for a time beyond the year 9999,
// which the format does not have.
func RFC3339(seconds uint64) string {
	const year10000 = 253_402_300_800
	if seconds >= year10000 {
		return ""
	}
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}

// MicrosAsMillis writes microseconds as milliseconds.
func MicrosAsMillis(micros *string) string {
	n, err := strconv.ParseInt(*micros, 10, 64)
	if err != nil {
		return *micros + " µs"
	}
	return Millis(time.Duration(n)*time.Microsecond) + " ms"
}

// DateMicros writes a moment as a date and time of day.
func DateMicros(micros string) string {
	n, err := strconv.ParseInt(micros, 10, 64)
	if err != nil {
		return micros
	}
	return time.UnixMicro(n).UTC().Format(time.RFC3339)
}

// Date writes chain seconds.
func Date(seconds string) string {
	n, err := strconv.ParseUint(seconds, 10, 63)
	if err != nil {
		return seconds
	}
	if date := RFC3339(n); date != "" {
		return date
	}
	return seconds
}
