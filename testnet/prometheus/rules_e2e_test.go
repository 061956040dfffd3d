//go:build e2e

package prometheus_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/testnet/prometheus/prometheustest"
)

// promtool accepts the configuration and the rules, and every alert behaves as alerts_test.yml specifies.
func TestPromtool(t *testing.T) {
	promtool := prometheustest.Path(t, "promtool")
	for _, args := range []string{"check config prometheus.yml", "check rules rules.yml alerts.yml", "test rules alerts_test.yml"} {
		out, err := exec.CommandContext(t.Context(), promtool, strings.Fields(args)...).CombinedOutput()
		require.NoError(t, err, "promtool %s\n%s", args, out)
	}
}
