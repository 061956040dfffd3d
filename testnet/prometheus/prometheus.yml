# Prometheus for a multi-process testnet. Run it from the repository root:
#
#   prometheus --config.file testnet/prometheus/prometheus.yml --storage.tsdb.path /tmp/allegro-prometheus \
#     --web.listen-address 127.0.0.1:9090
#
# Paths are relative to this file.
global:
  scrape_interval: 1s # blocks come every few seconds
  evaluation_interval: 5s

rule_files:
  - rules.yml
  - alerts.yml

scrape_configs:
  # A testnet writes this file of metrics addresses, with each peer's name as instance. For
  # other peers, write it by hand:
  #   [{"targets": ["192.0.2.7:9460"], "labels": {"instance": "dave"}}]
  - job_name: allegro
    file_sd_configs:
      - files: [../../net/prometheus.json]
        refresh_interval: 5s
