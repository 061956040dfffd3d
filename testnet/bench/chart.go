package bench

import (
	"fmt"
	"math"
	"strings"
)

// chart is a line chart in SVG coordinates.
type chart struct {
	Label                    string
	Width, Height            int
	Left, Right, Top, Bottom float64
	Margin, Foot             float64 // positions of the axis labels
	Down, Across             []tick
	Lines                    []line
}

type tick struct {
	At   float64
	Text string
}

type line struct {
	Name, Class string
	Path, Area  string
	Marks       []mark
}

// mark is a labelled point.
type mark struct {
	X, Y, Dy    float64
	Text, Title string
}

func newChart(label string) chart {
	return chart{Label: label, Width: 540, Height: 250, Left: 58, Right: 512, Top: 12, Bottom: 220, Margin: 52, Foot: 238}
}

// path joins points whose coordinates are fractions of the frame.
func (c *chart) path(points [][2]float64) string {
	var d strings.Builder
	for i, p := range points {
		command := "L"
		if i == 0 {
			command = "M"
		}
		fmt.Fprintf(&d, "%s%.1f %.1f", command, c.x(p[0]), c.y(p[1]))
	}
	return d.String()
}

func (c *chart) x(share float64) float64 { return c.Left + share*(c.Right-c.Left) }

func (c *chart) y(share float64) float64 { return c.Bottom - share*(c.Bottom-c.Top) }

// series is a named distribution.
type series struct {
	name, class string
	points      [][2]float64 // fraction of the payments, ms
}

// nines is the highest percentile that is drawn: 99.99 %.
const nines = 4

// latencyChart draws latency by percentile. Both axes are logarithmic, so that rare slow payments are visible.
func latencyChart(all []series) chart {
	c := newChart("Latency by percentile")
	low, high := math.Inf(1), 0.0
	for _, s := range all {
		for _, p := range s.points {
			if p[1] > 0 {
				low, high = min(low, p[1]), max(high, p[1])
			}
		}
	}
	if high == 0 {
		return c
	}
	bottom, top := -math.Log10(niceStep(1/low)), math.Log10(niceStep(high))
	x := func(share float64) float64 { return min(-math.Log10(max(1-share, 1e-9)), nines) / nines }
	y := func(ms float64) float64 { return max(math.Log10(ms)-bottom, 0) / max(top-bottom, 0.01) }
	for _, share := range []float64{0, .5, .9, .99, .999, .9999} {
		c.Down = append(c.Down, tick{c.x(x(share)), fmt.Sprintf("%g %%", 100*share)})
	}
	for decade := math.Floor(bottom); decade <= top; decade++ {
		for _, digit := range []float64{1, 2, 5} {
			if ms := digit * math.Pow(10, decade); math.Log10(ms) >= bottom-1e-9 && math.Log10(ms) <= top+1e-9 {
				c.Across = append(c.Across, tick{c.y(y(ms)), fmt.Sprintf("%g ms", ms)})
			}
		}
	}
	for _, s := range all {
		if len(s.points) == 0 {
			continue
		}
		l := line{Name: s.name, Class: s.class}
		var points [][2]float64
		for _, p := range s.points {
			if p[1] <= 0 {
				continue
			}
			points = append(points, [2]float64{x(p[0]), y(p[1])})
			if s.class == "qc" && (p[0] == .5 || p[0] == .99) {
				l.Marks = append(l.Marks, mark{c.x(x(p[0])), c.y(y(p[1])), 18, digits(p[1]) + " ms", fmt.Sprintf("%g %% within %s ms", 100*p[0], digits(p[1]))})
			}
		}
		l.Path = c.path(points)
		c.Lines = append(c.Lines, l)
	}
	return c
}

// throughputChart draws payments per second over time, and the ceiling.
func throughputChart(curve []float64, ceiling float64) chart {
	c := newChart("Payments a second over time")
	top := ceiling
	for _, v := range curve {
		top = max(top, v)
	}
	if len(curve) < 2 || top == 0 {
		return c
	}
	step := niceStep(top / 4)
	top = math.Ceil(top/step) * step
	for v := 0.0; v <= top; v += step {
		c.Across = append(c.Across, tick{c.y(v / top), grouped(v)})
	}
	seconds := float64(len(curve)) * curveStep.Seconds()
	for at, step := 0.0, niceStep(seconds/6); at <= seconds+1e-9; at += step {
		c.Down = append(c.Down, tick{c.x(at / seconds), fmt.Sprintf("%g s", math.Round(at*1000)/1000)})
	}
	var points [][2]float64
	for i, v := range curve {
		points = append(points, [2]float64{(float64(i) + 0.5) / float64(len(curve)), v / top})
	}
	first, last := points[0], points[len(points)-1]
	path := c.path(points)
	c.Lines = []line{
		{Class: "qc", Path: path, Area: path + fmt.Sprintf("L%.1f %.1fL%.1f %.1fZ", c.x(last[0]), c.Bottom, c.x(first[0]), c.Bottom)},
		{Class: "ceiling", Path: c.path([][2]float64{{0, ceiling / top}, {1, ceiling / top}})},
	}
	return c
}

// niceStep rounds v up to 1, 2 or 5 times a power of ten.
func niceStep(v float64) float64 {
	decade := math.Pow(10, math.Floor(math.Log10(v)))
	for _, digit := range []float64{1, 2, 5} {
		if digit*decade >= v-1e-12 {
			return digit * decade
		}
	}
	return 10 * decade
}
