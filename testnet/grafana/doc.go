// Package grafana declares the Grafana dashboards for an Allegro network. go generate writes them to dashboards/, and a
// test checks that those files are current. Declaring panels in Go keeps each in one place and gives all the same look.
// provisioning/ configures Grafana to find the dashboards and Prometheus.
package grafana

//go:generate go run ./generate
