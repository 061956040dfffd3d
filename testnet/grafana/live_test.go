package grafana_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

const prometheusFolder = "../prometheus"

// prometheusConfig reads prometheus.yml.
func prometheusConfig(t *testing.T) map[string]any {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(prometheusFolder, "prometheus.yml"))
	require.NoError(t, err)
	config := make(map[string]any)
	require.NoError(t, yaml.Unmarshal(data, &config))
	return config
}

// discovery returns a configuration's file_sd_configs entry.
func discovery(t *testing.T, config map[string]any) map[string]any {
	t.Helper()
	jobs := config["scrape_configs"].([]any)
	require.Len(t, jobs, 1)
	return jobs[0].(map[string]any)["file_sd_configs"].([]any)[0].(map[string]any)
}

// targetsOf returns the path of a configuration's target file.
func targetsOf(t *testing.T, config map[string]any) string {
	t.Helper()
	return discovery(t, config)["files"].([]any)[0].(string)
}
