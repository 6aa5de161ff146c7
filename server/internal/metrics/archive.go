package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
)

var (
	descArchiveWriting  = GaugeDesc("archive_writing", "1 if the archive (continuous backup) has a full copy of the data, and this cluster may write to the archive.")
	descArchiveLag      = GaugeDesc("archive_lag_seconds", "Backup lag: age of the oldest write that a restore from the archive would still miss.")
	descArchiveIndex    = GaugeDesc("archive_index", "Index of the last Raft log entry in the archive (continuous backup), or 0 if none is known.")
	descArchiveHeld     = GaugeDesc("archive_held_bytes", "Size of the Raft log that waits for upload to the archive. Above 1 GiB, writes are dropped from the upload, which leaves a period that you cannot restore to.")
	descArchiveUploaded = GaugeDesc("archive_uploaded_bytes_total", "Bytes that this node has uploaded to the archive.")
	descArchiveFailures = GaugeDesc("archive_failures_total", "Number of failed attempts by this node to upload to or verify the archive (continuous backup).")
	descArchiveGaps     = GaugeDesc("archive_gaps_total", "Number of times that this node left a gap in the archive, because no node still had the missing writes.")
)

// archiveCollector has series only on a node with an archive.
type archiveCollector struct{ node *consensus.Node }

// Describe implements prometheus.Collector.
func (archiveCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descArchiveWriting, descArchiveLag, descArchiveIndex, descArchiveHeld,
		descArchiveUploaded, descArchiveFailures, descArchiveGaps} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c archiveCollector) Collect(ch chan<- prometheus.Metric) {
	p := c.node.ArchiveProgress()
	writing := 0.0
	switch p.Phase {
	case "off":
		return
	case "writing":
		writing = 1
	}
	ch <- prometheus.MustNewConstMetric(descArchiveWriting, prometheus.GaugeValue, writing)
	ch <- prometheus.MustNewConstMetric(descArchiveLag, prometheus.GaugeValue, p.Lag.Seconds())
	ch <- prometheus.MustNewConstMetric(descArchiveIndex, prometheus.GaugeValue, float64(p.Index))
	ch <- prometheus.MustNewConstMetric(descArchiveHeld, prometheus.GaugeValue, float64(p.HeldBytes))
	ch <- prometheus.MustNewConstMetric(descArchiveUploaded, prometheus.CounterValue, float64(p.UploadedBytes))
	ch <- prometheus.MustNewConstMetric(descArchiveFailures, prometheus.CounterValue, float64(p.Failures))
	ch <- prometheus.MustNewConstMetric(descArchiveGaps, prometheus.CounterValue, float64(p.Gaps))
}
