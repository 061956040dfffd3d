// Package prometheus_test tests the files in this directory.
package prometheus_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// alerts returns the rules in alerts.yml.
func alerts(t *testing.T) (all []alert) {
	var file struct{ Groups []struct{ Rules []alert } }
	read(t, "alerts.yml", &file)
	for _, g := range file.Groups {
		all = append(all, g.Rules...)
	}
	require.NotEmpty(t, all)
	return all
}

type alert struct {
	Alert       string
	Labels      map[string]string
	Annotations map[string]string
}

// read decodes a YAML file.
func read(t *testing.T, path string, into any) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(data, into), path)
}

// Each alert has a test case in which it fires and one in which it does not.
func TestEveryAlertIsProvoked(t *testing.T) {
	var file struct {
		Tests []struct {
			Alerts []struct {
				Name     string `yaml:"alertname"`
				Expected []any  `yaml:"exp_alerts"`
			} `yaml:"alert_rule_test"`
		}
	}
	read(t, "alerts_test.yml", &file)
	fires, silent := make(map[string]bool), make(map[string]bool)
	for _, test := range file.Tests {
		for _, a := range test.Alerts {
			fires[a.Name] = fires[a.Name] || len(a.Expected) > 0
			silent[a.Name] = silent[a.Name] || len(a.Expected) == 0
		}
	}
	for _, a := range alerts(t) {
		require.True(t, fires[a.Alert], "%s fires in no case of alerts_test.yml", a.Alert)
		require.True(t, silent[a.Alert], "%s stays silent in no case of alerts_test.yml", a.Alert)
	}
}

// Each alert has a severity, a summary and a valid link to the runbook.
func TestEveryAlertHasARemedy(t *testing.T) {
	for _, a := range alerts(t) {
		require.Contains(t, []string{"warning", "critical"}, a.Labels["severity"], a.Alert)
		require.Contains(t, a.Annotations["summary"], "{{ $labels.instance }}", a.Alert)
		path, anchor, found := strings.Cut(a.Annotations["runbook"], "#")
		require.True(t, found, "the runbook of %s has no anchor", a.Alert)
		text, err := os.ReadFile("../../" + path)
		require.NoError(t, err, a.Alert)
		require.Contains(t, anchors(string(text)), anchor, "%s has no such heading", path)
	}
}

// anchors returns the anchors that GitHub generates for a Markdown text's headings.
func anchors(text string) (all []string) {
	for line := range strings.Lines(text) {
		if heading := strings.TrimLeft(line, "#"); heading != line {
			all = append(all, strings.ReplaceAll(strings.ToLower(strings.TrimSpace(heading)), " ", "-"))
		}
	}
	return all
}
