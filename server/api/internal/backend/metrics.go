package backend

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics are the handler's own series.
type Metrics struct {
	Requests   *prometheus.CounterVec
	Seconds    *prometheus.HistogramVec
	Streamed   prometheus.Histogram
	Open       *prometheus.GaugeVec
	Commits    prometheus.Counter
	EventsRead prometheus.Counter
	Limited    *prometheus.CounterVec
}

// NewMetrics registers the metrics, unless r is nil.
func NewMetrics(r prometheus.Registerer) (*Metrics, error) {
	buckets := prometheus.ExponentialBuckets(0.0005, 2, 14)
	m := &Metrics{
		Requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_requests_total",
			Help: "Number of finished API requests, by procedure and gRPC status code. A streaming call counts once.",
		}, []string{"procedure", "code"}),
		Seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "edri_api_request_seconds",
			Help:    "Duration of non-streaming API calls and of requests to /v1/events, by API method (procedure).",
			Buckets: buckets,
		}, []string{"procedure"}),
		Streamed: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "edri_api_stream_commit_seconds",
			Help:    "Latency of writes sent through the streaming API method CommitStream, which the Go client uses.",
			Buckets: buckets,
		}),
		Open: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "edri_api_streams_open",
			Help: "Number of open streaming calls, by procedure.",
		}, []string{"procedure"}),
		Commits: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "edri_api_commits_total",
			Help: "Number of commits (atomic writes) that clients have sent to this node.",
		}),
		EventsRead: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "edri_api_events_read_total",
			Help: "Number of events that this node has sent to readers.",
		}),
		Limited: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_role_limited_total",
			Help: "Number of requests that a role's rate limit has rejected.",
		}, []string{"role"}),
	}
	if r == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.Requests, m.Seconds, m.Streamed, m.Open, m.Commits, m.EventsRead, m.Limited} {
		if err := r.Register(c); err != nil {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	return m, nil
}
