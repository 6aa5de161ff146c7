package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/engine"
)

// workBuckets reach from 1 ms to 70 minutes: users' handlers and steps may take any time.
var workBuckets = prometheus.ExponentialBuckets(0.001, 2, 23)

// TimeWork makes the histograms of deliveries and steps, before the node runs. It resolves
// all labels here, so that an observation neither locks nor allocates.
func TimeWork(r *router.Router, e *engine.Engine) []prometheus.Collector {
	waits := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "edri_router_wait_seconds",
		Help:    "Time from an event's commit to its first delivery attempt.",
		Buckets: workBuckets,
	})
	deliveries := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "edri_router_delivery_seconds",
		Help:    "Time from the delivery of an event until the consumer's response, such as ack or nak, is committed.",
		Buckets: workBuckets,
	}, []string{"verb"})
	var byVerb [len(router.Verbs)]prometheus.Observer
	for i, verb := range router.Verbs {
		byVerb[i] = deliveries.WithLabelValues(verb)
	}
	r.Time(router.Timers{
		Waited:  func(d time.Duration) { waits.Observe(d.Seconds()) },
		Attempt: func(verb int, d time.Duration) { byVerb[verb].Observe(d.Seconds()) },
	})

	steps := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "edri_workflow_step_seconds",
		Help:    "Duration of step attempts, by outcome: completed or failed. Read this metric from the leader.",
		Buckets: workBuckets,
	}, []string{"outcome"})
	completions, failures := steps.WithLabelValues("completed"), steps.WithLabelValues("failed")
	e.TimeStep = func(failed bool, d time.Duration) {
		if failed {
			failures.Observe(d.Seconds())
		} else {
			completions.Observe(d.Seconds())
		}
	}
	return []prometheus.Collector{waits, deliveries, steps}
}
