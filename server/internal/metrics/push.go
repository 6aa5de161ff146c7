package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/server/internal/targets"
)

// pushCollector reports this node's pushes for the subscriptions that one caller may read.
type pushCollector struct {
	targets *targets.Members
	hides   func(name string) bool // nil: none
}

var (
	descPushes = GaugeDesc("push_requests_total",
		"Number of HTTP pushes from this node, by outcome: succeeded, failed, or returned (the receiver was down, so no attempt was counted).", "subscription", "outcome")
	descPushSeconds = GaugeDesc("push_seconds_total", "Total duration of the HTTP pushes from this node.", "subscription")
	descPushDown    = GaugeDesc("push_down", "1 if events are waiting because this node cannot deliver them to the subscription's push URL.", "subscription")
)

// Describe implements prometheus.Collector.
func (c pushCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- descPushes
	ch <- descPushSeconds
	ch <- descPushDown
}

// Collect implements prometheus.Collector. The names of subscriptions are valid labels, since they are UTF-8.
func (c pushCollector) Collect(ch chan<- prometheus.Metric) {
	for name, m := range c.targets.Pushes() {
		if m == nil || c.hides != nil && c.hides(name) {
			continue
		}
		s := m.Status()
		ch <- prometheus.MustNewConstMetric(descPushes, prometheus.CounterValue, float64(s.Succeeded), name, "succeeded")
		ch <- prometheus.MustNewConstMetric(descPushes, prometheus.CounterValue, float64(s.Failed), name, "failed")
		ch <- prometheus.MustNewConstMetric(descPushes, prometheus.CounterValue, float64(s.Returned), name, "returned")
		ch <- prometheus.MustNewConstMetric(descPushSeconds, prometheus.CounterValue, s.Spent.Seconds(), name)
		ch <- prometheus.MustNewConstMetric(descPushDown, prometheus.GaugeValue, oneIf(c.targets.Trouble(name) != ""), name)
	}
}
