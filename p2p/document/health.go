package document

import "github.com/allegro-p2p/allegro/p2p/health"

// Health reports the results of a peer's health checks.
type Health struct {
	Schema     string      `json:"schema"`
	Severity   string      `json:"severity"` // the worst of the conditions
	Conditions []Condition `json:"conditions"`
}

// HealthSchema names the format of Health.
const HealthSchema = "allegro.health/v1"

// Condition is the result of one health check.
type Condition struct {
	Name        string  `json:"name"`
	Severity    string  `json:"severity"` // "ok", "degraded" or "down"
	SinceMicros string  `json:"since_unix_micros"`
	Text        string  `json:"text"`
	Remedy      *string `json:"remedy"` // null if the severity is "ok"
}

// HealthOf describes the results of health checks.
func HealthOf(all []health.Condition) Health {
	doc := Health{Schema: HealthSchema, Severity: string(health.Worst(all)), Conditions: []Condition{}}
	for _, c := range all {
		doc.Conditions = append(doc.Conditions, Condition{
			Name: c.Name, Severity: string(c.Severity), SinceMicros: Micros(c.Since), Text: c.Text, Remedy: OrNull(c.Remedy),
		})
	}
	return doc
}
