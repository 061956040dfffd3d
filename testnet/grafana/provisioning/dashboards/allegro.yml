# Grafana loads every dashboard in a directory. ALLEGRO_DASHBOARDS is the absolute path of
# testnet/grafana/dashboards.
apiVersion: 1
providers:
  - name: Allegro
    folder: Allegro
    type: file
    disableDeletion: true
    allowUiUpdates: false
    options:
      path: $ALLEGRO_DASHBOARDS
