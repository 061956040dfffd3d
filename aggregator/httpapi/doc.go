// Package httpapi serves an aggregator's data to clients that do not run a peer: JSON under /api/v1, server-sent
// events, the web page, health checks and metrics. Clients need not trust it, because payments, votes and QCs include
// their signed bytes. openapi.yaml describes every route.
package httpapi
