# Prometheus and Grafana in Docker, for a multi-process testnet:
#
#   allegro testnet init && allegro testnet up && docker compose -f testnet/compose.yaml up
#
# Not run here: tests only check that this file is well-formed and that its paths exist. The
# images were never pulled, so their tags are unverified. The tests evaluate the rules and the
# dashboard queries with Debian's Prometheus 2.42; the dashboards were never opened in Grafana.
#
# The peers listen on 127.0.0.1, so both containers use the host's network (Linux). Grafana is at
# http://127.0.0.1:3000, open to every user of this machine without a password.
services:
  prometheus:
    image: prom/prometheus:v3.5.0
    network_mode: host
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --web.listen-address=127.0.0.1:9090
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - ../net:/net:ro # /etc/prometheus/../../net, the path in prometheus.yml
  grafana:
    image: grafana/grafana:12.2.0
    network_mode: host
    environment:
      ALLEGRO_DASHBOARDS: /dashboards
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_PATHS_PROVISIONING: /provisioning
      GF_SERVER_HTTP_ADDR: 127.0.0.1
    volumes:
      - ./grafana/provisioning:/provisioning:ro
      - ./grafana/dashboards:/dashboards:ro
    depends_on:
      - prometheus
