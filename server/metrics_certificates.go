package server

import "github.com/prometheus/client_golang/prometheus"

var descCertificateEnd = gaugeDesc("certificate_end_timestamp_seconds", "Earliest expiry time of the node's TLS certificates, as a Unix time.")

// Describe implements prometheus.Collector.
func (c *certificates) Describe(ch chan<- *prometheus.Desc) { ch <- descCertificateEnd }

// Collect implements prometheus.Collector.
func (c *certificates) Collect(ch chan<- prometheus.Metric) {
	if c != nil {
		ch <- prometheus.MustNewConstMetric(descCertificateEnd, prometheus.GaugeValue, float64(c.first().NotAfter.Unix()))
	}
}
