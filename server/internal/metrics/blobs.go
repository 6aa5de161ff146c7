package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/blobs"
)

// blobsCollector reads the totals of blobs when it is asked.
type blobsCollector struct{ node *consensus.Node }

var _ prometheus.Collector = (*blobsCollector)(nil)

var (
	descBlobs     = GaugeDesc("blobs", "Number of blobs.")
	descBlobBytes = GaugeDesc("blob_bytes", "Total size of blobs and unfinished uploads.")
	descBlobQuota = GaugeDesc("blob_quota_bytes", "Size that blobs and unfinished uploads may have together.")
)

// Describe implements prometheus.Collector.
func (c *blobsCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- descBlobs
	ch <- descBlobBytes
	ch <- descBlobQuota
}

// Collect implements prometheus.Collector.
func (c *blobsCollector) Collect(ch chan<- prometheus.Metric) {
	v := c.node.View()
	defer v.Close()
	u, err := blobs.UsageOf(v)
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descBlobs, err)
		return
	}
	ch <- prometheus.MustNewConstMetric(descBlobs, prometheus.GaugeValue, float64(u.Blobs))
	ch <- prometheus.MustNewConstMetric(descBlobBytes, prometheus.GaugeValue, float64(u.Bytes))
	ch <- prometheus.MustNewConstMetric(descBlobQuota, prometheus.GaugeValue, float64(u.Quota))
}
