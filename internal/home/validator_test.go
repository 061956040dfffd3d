package home_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/home"
)

func TestHourlyBudget(t *testing.T) {
	for text, want := range map[string]uint64{"": 7, "none": 0, "2.50": 2_500_000} {
		got, err := home.Validator{HourlyBudget: text}.Budget(7)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"0", "-1", "much", "0.0000001", "99999999999999999999"} {
		_, err := home.Validator{HourlyBudget: text}.Budget(7)
		require.ErrorContains(t, err, "validator.hourly_budget", text)
	}
}
