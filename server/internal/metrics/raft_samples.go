package metrics

import (
	"math"
	"strings"
	"sync"
	"time"

	gometrics "github.com/armon/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
)

// sampleSink takes Raft's measurements, some thirty for each entry. The library's sink builds a name for
// each of them, and sorts a sample into five lists; this sink allocates nothing, and counts a sample in
// a bucket. Names, labels and quantiles are the library's. It never forgets a series.
type sampleSink struct {
	mu        sync.Mutex
	summaries map[string]*summary // by key and labels
	gauges    map[string]prometheus.Gauge
	counters  map[string]prometheus.Counter
}

func newSampleSink() *sampleSink {
	return &sampleSink{summaries: map[string]*summary{}, gauges: map[string]prometheus.Gauge{}, counters: map[string]prometheus.Counter{}}
}

// These methods implement gometrics.MetricSink.

func (s *sampleSink) AddSample(key []string, value float32) { s.AddSampleWithLabels(key, value, nil) }
func (s *sampleSink) SetGauge(key []string, value float32)  { s.SetGaugeWithLabels(key, value, nil) }
func (s *sampleSink) IncrCounter(key []string, by float32)  { s.IncrCounterWithLabels(key, by, nil) }
func (s *sampleSink) EmitKey([]string, float32)             {} // Prometheus has no such series

func (s *sampleSink) AddSampleWithLabels(key []string, value float32, labels []gometrics.Label) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seriesIn(s.summaries, key, labels, newSummary).add(value)
}

func (s *sampleSink) SetGaugeWithLabels(key []string, value float32, labels []gometrics.Label) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seriesIn(s.gauges, key, labels, prometheus.NewGauge).Set(float64(value))
}

func (s *sampleSink) IncrCounterWithLabels(key []string, by float32, labels []gometrics.Label) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seriesIn(s.counters, key, labels, prometheus.NewCounter).Add(float64(by))
}

var metricName = strings.NewReplacer(" ", "_", ".", "_", "=", "_", "-", "_", "/", "_")

type seriesOptions interface {
	prometheus.Opts | prometheus.GaugeOpts | prometheus.CounterOpts
}

// seriesIn returns the series of a key and labels, and creates it at its first use.
func seriesIn[S any, O seriesOptions](all map[string]S, key []string, labels []gometrics.Label, create func(O) S) S {
	id := make([]byte, 0, 160)
	for _, part := range key {
		id = append(append(id, part...), '_')
	}
	for _, l := range labels {
		id = append(append(append(append(id, ';'), l.Name...), '='), l.Value...)
	}
	series, ok := all[string(id)]
	if !ok {
		name, fixed := metricName.Replace(strings.Join(key, "_")), prometheus.Labels{}
		for _, l := range labels {
			fixed[l.Name] = l.Value
		}
		series = create(O(prometheus.Opts{Name: name, Help: name, ConstLabels: fixed}))
		all[string(id)] = series
	}
	return series
}

// Describe implements prometheus.Collector. The series are not known in advance.
func (s *sampleSink) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s *sampleSink) Collect(ch chan<- prometheus.Metric) {
	var metrics []prometheus.Metric
	s.mu.Lock()
	for _, series := range s.summaries {
		metrics = append(metrics, series.metric())
	}
	for _, gauge := range s.gauges {
		metrics = append(metrics, gauge)
	}
	for _, counter := range s.counters {
		metrics = append(metrics, counter)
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

func newSummary(o prometheus.Opts) *summary {
	return &summary{desc: prometheus.NewDesc(o.Name, o.Help, nil, o.ConstLabels), begun: time.Now()}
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

// CommitP99 returns Raft's own measurement of the last 5 to 10 s; 0: it has none.
func CommitP99() time.Duration {
	collector, _ := raftSeries() // no node starts after its error
	sink, ok := collector.(*sampleSink)
	if !ok {
		return 0
	}
	sink.mu.Lock()
	defer sink.mu.Unlock()
	series := sink.summaries["raft_commitTime_"]
	if series == nil {
		return 0
	}
	series.age()
	if ms := series.quantile(0.99); !math.IsNaN(ms) {
		return time.Duration(ms * float64(time.Millisecond))
	}
	return 0
}
