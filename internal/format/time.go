package format

import (
	"fmt"
	"strconv"
	"time"
)

// Time formats Unix seconds as RFC 3339, or as a number if the year has more than four digits.
func Time(seconds uint64) string {
	if date := RFC3339(seconds); date != "" {
		return date
	}
	return strconv.FormatUint(seconds, 10)
}

// Millis formats a duration in milliseconds: with one decimal below a second, and otherwise with thousands separators.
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

// RFC3339 formats Unix seconds as a date in UTC. It returns "" after the year 9999, which the format cannot express.
func RFC3339(seconds uint64) string {
	const year10000 = 253_402_300_800
	if seconds >= year10000 {
		return ""
	}
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}

// MicrosAsMillis formats a decimal number of microseconds as milliseconds, with the unit.
func MicrosAsMillis(micros *string) string {
	n, err := strconv.ParseInt(*micros, 10, 64)
	if err != nil {
		return *micros + " µs"
	}
	return Millis(time.Duration(n)*time.Microsecond) + " ms"
}

// DateMicros formats decimal Unix microseconds as RFC 3339, in whole seconds.
func DateMicros(micros string) string {
	n, err := strconv.ParseInt(micros, 10, 64)
	if err != nil {
		return micros
	}
	return time.UnixMicro(n).UTC().Format(time.RFC3339)
}

// Date is [Time] for decimal Unix seconds, as JSON responses contain them.
func Date(seconds string) string {
	n, err := strconv.ParseUint(seconds, 10, 63)
	if err != nil {
		return seconds
	}
	return Time(n)
}

// Clock formats decimal Unix microseconds as RFC 3339 with milliseconds, or as a dash if micros is nil.
func Clock(micros *string) string {
	if micros == nil {
		return "–"
	}
	n, err := strconv.ParseInt(*micros, 10, 64)
	if err != nil {
		return *micros
	}
	return time.UnixMicro(n).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}
