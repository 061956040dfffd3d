package grafana

// Dashboard is one Grafana dashboard: rows of panels.
type Dashboard struct {
	Name        string // base name of the file; the uid is "allegro-" + Name
	Title       string
	Description string
	Rows        []Row
}

// Row is a titled group of panels, laid out from left to right.
type Row struct {
	Title  string
	Panels []Panel
}

// Panel displays the results of one or more queries.
type Panel struct {
	Title       string
	Description string // explains what a bad value means
	Kind        Kind
	Unit        Unit
	Width       int // in columns, out of 24
	Stacked     bool
	Steps       []Step // colours of a Stat
	Queries     []Query
}

// Query is a PromQL expression. Legend names its series; {{LABEL}} expands to a label's value.
type Query struct {
	Expr   string
	Legend string
	// Quiet explains why the query may have no data on a healthy network. If it is empty, the query must have data once
	// payments have been made.
	Quiet string
}

// Step sets the colour of values at or above From.
type Step struct {
	From  float64
	Color Color
}

// Kind is a Grafana panel type.
type Kind string

// Kinds of panels.
const (
	Stat       Kind = "stat"       // the latest value in large type
	TimeSeries Kind = "timeseries" // lines over time
	Heatmap    Kind = "heatmap"    // a histogram over time, from buckets labelled le
)

// Unit is Grafana's name for the unit of a panel's values.
type Unit string

// Units of panels.
const (
	Number    Unit = "short"
	Seconds   Unit = "s"
	Ratio     Unit = "percentunit" // 0 to 1
	PerSecond Unit = "cps"
	Bytes     Unit = "Bps" // per second
)

// Color is a colour of Grafana's palette.
type Color string

// Colours of steps.
const (
	Green Color = "green"
	Amber Color = "orange"
	Red   Color = "red"
)

// Dashboards returns all dashboards.
func Dashboards() []Dashboard { return []Dashboard{overview(), gossip(), validator()} }

// File returns the name of the dashboard's file.
func (d Dashboard) File() string { return d.Name + ".json" }
