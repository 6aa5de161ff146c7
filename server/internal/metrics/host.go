package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/server/host"
)

var (
	descHostWorkers = GaugeDesc("host_workers", "Number of SDK workers, such as Python and TypeScript workers, that are connected to this node.")
	descHostBytes   = GaugeDesc("host_bytes", "Approximate memory that this node uses for its connected SDK workers.")
)

type hostCollector struct{ host *host.Host }

// Describe implements prometheus.Collector.
func (hostCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- descHostWorkers
	ch <- descHostBytes
}

// Collect implements prometheus.Collector.
func (c hostCollector) Collect(ch chan<- prometheus.Metric) {
	workers, bytes := c.host.Load()
	ch <- prometheus.MustNewConstMetric(descHostWorkers, prometheus.GaugeValue, float64(workers))
	ch <- prometheus.MustNewConstMetric(descHostBytes, prometheus.GaugeValue, float64(bytes))
}
