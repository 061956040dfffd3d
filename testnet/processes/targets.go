package processes

import (
	"encoding/json"
	"fmt"
	"path/filepath"
)

// target is one entry of a file for Prometheus's file-based service discovery:
// https://prometheus.io/docs/prometheus/latest/configuration/configuration/#file_sd_config
type target struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// writeTargets writes the peers' metrics addresses for Prometheus. The instance label is the peer's name, so that
// series continue when the network is recreated on other ports.
func (n *Net) writeTargets(peers []peerSpec, ports []int) error {
	targets := make([]target, len(peers))
	for i, m := range peers {
		targets[i] = target{
			Targets: []string{onLoopback(portsOf(ports, i).metrics)},
			Labels:  map[string]string{"instance": m.Name},
		}
	}
	data, err := json.MarshalIndent(targets, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding %s: %w", targetsName, err)
	}
	return n.write(filepath.Join(n.dir, targetsName), data)
}
