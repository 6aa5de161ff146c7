package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
)

var (
	descScrubBytes    = GaugeDesc("scrub_bytes_total", "Bytes read by the background check for data corruption (the scrub).")
	descScrubRounds   = GaugeDesc("scrub_rounds_total", "Number of completed background checks for data corruption.")
	descScrubDamaged  = GaugeDesc("scrub_damaged_total", "Number of corrupt files that the background check has found.")
	descScrubComplete = GaugeDesc("scrub_complete_timestamp_seconds", "Unix time of the last complete background check for data corruption.")
)

// collectScrub tells how far the background scrub is.
func collectScrub(ch chan<- prometheus.Metric, s consensus.Scrub) {
	counter := func(d *prometheus.Desc, v uint64) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v))
	}
	counter(descScrubBytes, s.Bytes)
	counter(descScrubRounds, s.Rounds)
	counter(descScrubDamaged, s.Damaged)
	if !s.Complete.IsZero() {
		at := float64(s.Complete.UnixMilli()) / 1000
		ch <- prometheus.MustNewConstMetric(descScrubComplete, prometheus.GaugeValue, at)
	}
}

var descQuarantined = GaugeDesc("quarantined_items", "Number of corrupt files and directories in the node's quarantine directory.")

// quarantineCollector counts the node's quarantine at each scrape.
type quarantineCollector struct{ node *consensus.Node }

// Describe implements prometheus.Collector.
func (c quarantineCollector) Describe(ch chan<- *prometheus.Desc) { ch <- descQuarantined }

// Collect implements prometheus.Collector.
func (c quarantineCollector) Collect(ch chan<- prometheus.Metric) {
	count, err := c.node.Quarantined()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descQuarantined, err)
		return
	}
	ch <- prometheus.MustNewConstMetric(descQuarantined, prometheus.GaugeValue, float64(count))
}
