package server

import "github.com/prometheus/client_golang/prometheus"

var descCertificateEnd = gaugeDesc("certificate_end_timestamp_seconds", "Unix time at which the first of the node's certificates expires.")

// Describe implements prometheus.Collector.
func (c *certificates) Describe(ch chan<- *prometheus.Desc) { ch <- descCertificateEnd }

// Collect implements prometheus.Collector.
func (c *certificates) Collect(ch chan<- prometheus.Metric) {
	if c != nil {
		ch <- prometheus.MustNewConstMetric(descCertificateEnd, prometheus.GaugeValue, float64(c.first().NotAfter.Unix()))
	}
}
