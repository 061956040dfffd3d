# The default data source of the dashboards. They refer to it by its uid.
apiVersion: 1
datasources:
  - name: Allegro
    uid: allegro-prom
    type: prometheus
    access: proxy
    url: http://127.0.0.1:9090
    isDefault: true
    editable: false
    jsonData:
      timeInterval: 1s # scrape_interval in prometheus.yml
