//go:build e2e

package vitals

import "testing"

func TestQuantityText(t *testing.T) {
	for _, c := range []struct {
		name  string
		value float64
		want  string
	}{
		{"allegro_a_seconds", 0, "0s"}, {"allegro_a_seconds", 1.23456, "1.23s"}, {"allegro_a_seconds", .0123456, "12.35ms"},
		{"allegro_a_seconds", .0000123456, "12.35µs"}, {"allegro_a_seconds", .0000000123, "12ns"}, {"allegro_a_seconds", -1.5, "-1.5s"},
		{"allegro_start_time_seconds", 1767225600, "1767225600"},
		{"allegro_a_total", 1234567890, "1234567890"}, {"allegro_a_ratio", .98765432, "0.9877"}, {"allegro_a", 1e21, "1e+21"},
	} {
		if got := (Series{Name: c.name}).quantityText(&c.value); got != c.want {
			t.Errorf("%s of %v is written %s, want %s", c.name, c.value, got, c.want)
		}
	}
	if got := (Series{}).quantityText(nil); got != "–" {
		t.Errorf("no value is written %s", got)
	}
}
