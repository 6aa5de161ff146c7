package overview

import (
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/show"
)

// A chart is drawn in a box of this size, which the browser stretches.
const (
	chartWidth, chartHeight = 600, 100
	chartPoints             = 60
)

// chart shows one figure over time.
type chart struct {
	Name, Unit string
	Now, Peak  string
	Span       string // from the first sample to the last
	Line, Area string // points of SVG shapes; empty without samples
	Bands      []band
}

// band is a strip of a chart that shows its value on hover.
type band struct{ X, Width, Text string }

// measure returns a figure for some consecutive samples.
type measure func(samples []client.RateSample) float64

func perSecond(count func(client.RateSample) uint64) measure {
	return func(samples []client.RateSample) float64 {
		var sum uint64
		var interval time.Duration
		for _, s := range samples {
			sum, interval = sum+count(s), interval+s.Interval
		}
		return float64(sum) / max(interval, time.Millisecond).Seconds()
	}
}

func worstCommitMilliseconds(samples []client.RateSample) (worst float64) {
	for _, s := range samples {
		worst = max(worst, float64(s.CommitP99)/float64(time.Millisecond))
	}
	return worst
}

func chartsOf(samples []client.RateSample) []chart {
	return []chart{
		newChart("Events", "a second", samples, perSecond(func(s client.RateSample) uint64 { return s.Events })),
		newChart("Deliveries", "a second", samples, perSecond(func(s client.RateSample) uint64 { return s.Deliveries })),
		newChart("Runs completed", "a second", samples, perSecond(func(s client.RateSample) uint64 { return s.RunsCompleted })),
		newChart("Commit time, p99", "ms", samples, worstCommitMilliseconds),
	}
}

// newChart draws samples, oldest first. Its axis begins at 0.
func newChart(name, unit string, samples []client.RateSample, of measure) chart {
	c := chart{Name: name, Unit: unit, Now: "–"}
	if len(samples) == 0 {
		return c
	}
	last := samples[len(samples)-1:]
	c.Now, c.Span = show.Rounded(of(last)), show.Duration(last[0].End.Sub(samples[0].End.Add(-samples[0].Interval)).Round(time.Second))
	values, peak := make([]float64, min(len(samples), chartPoints)), 0.0
	width := float64(chartWidth) / float64(len(values))
	for i := range values {
		group := samples[i*len(samples)/len(values) : (i+1)*len(samples)/len(values)]
		values[i] = of(group)
		peak = max(peak, values[i])
		c.Bands = append(c.Bands, band{
			fmt.Sprintf("%.1f", float64(i)*width), fmt.Sprintf("%.1f", width),
			fmt.Sprintf("%s %s at %s UTC", show.Rounded(values[i]), unit, group[len(group)-1].End.UTC().Format(time.TimeOnly)),
		})
	}
	var line strings.Builder
	point := func(x, value float64) {
		fmt.Fprintf(&line, "%.0f,%.0f ", x, chartHeight-2-(chartHeight-6)*value/max(peak, 1e-9))
	}
	point(0, values[0])
	for i, value := range values {
		point((float64(i)+0.5)*width, value)
	}
	point(chartWidth, values[len(values)-1])
	c.Peak, c.Line = show.Rounded(peak), line.String()
	c.Area = fmt.Sprintf("%s%d,%d 0,%[3]d", c.Line, chartWidth, chartHeight)
	return c
}
