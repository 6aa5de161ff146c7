package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the handler's own series.
type metrics struct {
	requests   *prometheus.CounterVec
	seconds    *prometheus.HistogramVec
	streamed   prometheus.Histogram
	open       *prometheus.GaugeVec
	commits    prometheus.Counter
	eventsRead prometheus.Counter
	limited    *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	buckets := prometheus.ExponentialBuckets(0.0005, 2, 14)
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_requests_total",
			Help: "Number of finished API requests, by procedure and gRPC status code. A streaming call counts once.",
		}, []string{"procedure", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "edri_api_request_seconds",
			Help:    "Duration of non-streaming API calls and of requests to /v1/events, by API method (procedure).",
			Buckets: buckets,
		}, []string{"procedure"}),
		streamed: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "edri_api_stream_commit_seconds",
			Help:    "Latency of writes sent through the streaming API method CommitStream, which the Go client uses.",
			Buckets: buckets,
		}),
		open: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "edri_api_streams_open",
			Help: "Number of open streaming calls, by procedure.",
		}, []string{"procedure"}),
		commits: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "edri_api_commits_total",
			Help: "Number of commits (atomic writes) that clients have sent to this node.",
		}),
		eventsRead: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "edri_api_events_read_total",
			Help: "Number of events that this node has sent to readers.",
		}),
		limited: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_role_limited_total",
			Help: "Number of requests that a role's rate limit has rejected.",
		}, []string{"role"}),
	}
	if r == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.requests, m.seconds, m.streamed, m.open, m.commits, m.eventsRead, m.limited} {
		if err := r.Register(c); err != nil {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	return m, nil
}

// timed measures the requests of a plain HTTP route. It leaves out reads that follow the
// journal: they last as long as their caller likes.
func (m *metrics) timed(pattern string, next http.HandlerFunc) http.HandlerFunc {
	seconds := m.seconds.WithLabelValues(pattern)
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		next(w, r)
		if !isFollowing(r) {
			seconds.Observe(time.Since(began).Seconds())
		}
	}
}

// isFollowing parses the query, which allocates, only if it may have the parameter.
func isFollowing(r *http.Request) bool {
	return strings.Contains(r.URL.RawQuery, "follow=") && (&parser{query: r.URL.Query()}).boolean("follow")
}

// interceptor counts requests and turns handlers' errors into connect's.
type interceptor struct{ service *service }

var _ connect.Interceptor = (*interceptor)(nil)

// WrapUnary implements connect.Interceptor.
func (i *interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		began := time.Now()
		response, err := next(ctx, r)
		err = i.service.failures.rpc(ctx, r.Peer().Protocol, err)
		procedure := r.Spec().Procedure
		i.service.metrics.requests.WithLabelValues(procedure, outcomeLabel(ctx, err)).Inc()
		i.service.metrics.seconds.WithLabelValues(procedure).Observe(time.Since(began).Seconds())
		return response, err
	}
}

// WrapStreamingHandler implements connect.Interceptor.
func (i *interceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		procedure := conn.Spec().Procedure
		open := i.service.metrics.open.WithLabelValues(procedure)
		open.Inc()
		defer open.Dec()
		unbuffered(conn.ResponseHeader())
		err := i.service.failures.rpc(ctx, conn.Peer().Protocol, next(ctx, conn))
		i.service.metrics.requests.WithLabelValues(procedure, outcomeLabel(ctx, err)).Inc()
		return err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (i *interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// outcomeLabel counts a call whose caller has hung up as canceled. Clients end their open calls in this way when they
// exit, so it is not a failure of the node.
func outcomeLabel(ctx context.Context, err error) string {
	if connect.CodeOf(err) == connect.CodeUnavailable && errors.Is(ctx.Err(), context.Canceled) {
		return connect.CodeCanceled.String()
	}
	return codeLabel(err)
}

func codeLabel(err error) string {
	if err == nil {
		return "ok"
	}
	if e, ok := errors.AsType[*connect.Error](err); ok {
		return e.Code().String()
	}
	return connect.CodeUnknown.String()
}
