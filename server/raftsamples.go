package server

import (
	"math"
	"strings"
	"sync"
	"time"

	gometrics "github.com/armon/go-metrics"
	raftprom "github.com/armon/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
)

// sampleSink is the library's sink with cheaper summaries. Raft reports some thirty samples for each
// entry. The library builds a name for each of them and sorts it into five lists; this sink counts it
// in a bucket. Names, labels and quantiles are the library's.
type sampleSink struct {
	*raftprom.PrometheusSink // for gauges and counters

	mu        sync.Mutex
	summaries map[string]*summary // by key and labels
}

func newSampleSink(rest *raftprom.PrometheusSink) *sampleSink {
	return &sampleSink{PrometheusSink: rest, summaries: map[string]*summary{}}
}

// AddSample implements gometrics.MetricSink.
func (s *sampleSink) AddSample(key []string, value float32) { s.AddSampleWithLabels(key, value, nil) }

// AddSampleWithLabels implements gometrics.MetricSink.
func (s *sampleSink) AddSampleWithLabels(key []string, value float32, labels []gometrics.Label) {
	id := make([]byte, 0, 160)
	for _, part := range key {
		id = append(append(id, part...), '_')
	}
	for _, l := range labels {
		id = append(append(append(append(id, ';'), l.Name...), '='), l.Value...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	series := s.summaries[string(id)]
	if series == nil {
		series = newSummary(key, labels)
		s.summaries[string(id)] = series
	}
	series.add(value)
}

// Collect implements prometheus.Collector.
func (s *sampleSink) Collect(ch chan<- prometheus.Metric) {
	s.PrometheusSink.Collect(ch)
	s.mu.Lock()
	metrics := make([]prometheus.Metric, 0, len(s.summaries))
	for _, series := range s.summaries {
		metrics = append(metrics, series.metric())
	}
	s.mu.Unlock() // Raft must not wait for a slow scrape
	for _, m := range metrics {
		ch <- m
	}
}

const (
	// Quantiles cover the current period and the one before it.
	summaryPeriod = 5 * time.Second
	// A sample's bucket is the top of its float32: the exponent and five bits more. So a quantile is up
	// to 3% too low. Samples below 2^-14 count as 0, and those above 2^24 as 2^24.
	bucketShift = 23 - 5
	firstBucket = (127 - 14) << 5
	lastBucket  = (127 + 24) << 5
)

// summary has the count and sum of all samples of one series, and the distribution of the recent ones.
type summary struct {
	desc  *prometheus.Desc
	count uint64
	sum   float64

	begun           time.Time // the current period
	current, before [lastBucket - firstBucket + 1]uint32
}

var metricName = strings.NewReplacer(" ", "_", ".", "_", "=", "_", "-", "_", "/", "_")

func newSummary(key []string, labels []gometrics.Label) *summary {
	name, fixed := metricName.Replace(strings.Join(key, "_")), prometheus.Labels{}
	for _, l := range labels {
		fixed[l.Name] = l.Value
	}
	return &summary{desc: prometheus.NewDesc(name, name, nil, fixed), begun: time.Now()}
}

func (s *summary) add(value float32) {
	s.age()
	s.count++
	s.sum += float64(value)
	bucket := math.Float32bits(max(value, 0)) >> bucketShift
	s.current[min(max(bucket, firstBucket), lastBucket)-firstBucket]++
}

// age drops the samples that are too old for quantiles.
func (s *summary) age() {
	periods := time.Since(s.begun) / summaryPeriod
	if periods <= 0 {
		return
	}
	for range min(periods, 2) {
		s.before = s.current
		clear(s.current[:])
	}
	s.begun = s.begun.Add(periods * summaryPeriod)
}

func (s *summary) metric() prometheus.Metric {
	s.age()
	m, err := prometheus.NewConstSummary(s.desc, s.count, s.sum,
		map[float64]float64{0.5: s.quantile(0.5), 0.9: s.quantile(0.9), 0.99: s.quantile(0.99)})
	if err != nil {
		return prometheus.NewInvalidMetric(s.desc, err)
	}
	return m
}

// quantile returns NaN if there is no recent sample.
func (s *summary) quantile(q float64) float64 {
	var total, seen uint32
	for i := range s.current {
		total += s.current[i] + s.before[i]
	}
	for i := range s.current {
		seen += s.current[i] + s.before[i]
		if seen == 0 || float64(seen) < q*float64(total) {
			continue
		}
		if i == 0 {
			return 0
		}
		return float64(math.Float32frombits(uint32(firstBucket+i) << bucketShift))
	}
	return math.NaN()
}
