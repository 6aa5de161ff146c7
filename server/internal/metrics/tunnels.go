package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/router/tunnels"
)

// tunnelsCollector reads the figures of the relay when it is asked.
type tunnelsCollector struct{ tunnels *tunnels.Tunnels }

var _ prometheus.Collector = tunnelsCollector{}

var (
	descTunnels       = GaugeDesc("tunnels", "Number of open tunnels, by kind: live, or kept (with stored messages). Read this metric from the leader.", "kind")
	descTunnelRelayed = GaugeDesc("tunnel_relayed_bytes_total", "Bytes that this node has relayed for live tunnels, which do not store their messages.")
	descTunnelQueued  = GaugeDesc("tunnel_queued_bytes", "Size of the tunnel packets that wait on this node for their receivers.")
	descTunnelDropped = GaugeDesc("tunnel_dropped_packets_total", "Number of tunnel packets dropped because a buffer was full. Their senders resend them.")
	descTunnelLost    = GaugeDesc("tunnel_lost_ends_total", "Number of tunnel callers and handlers that did not reconnect in time, while this node was the leader.")
)

// Describe implements prometheus.Collector.
func (tunnelsCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descTunnels, descTunnelRelayed, descTunnelQueued, descTunnelDropped, descTunnelLost} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c tunnelsCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.tunnels.Stats()
	ch <- prometheus.MustNewConstMetric(descTunnels, prometheus.GaugeValue, float64(s.Live), "live")
	ch <- prometheus.MustNewConstMetric(descTunnels, prometheus.GaugeValue, float64(s.Kept), "kept")
	ch <- prometheus.MustNewConstMetric(descTunnelRelayed, prometheus.CounterValue, float64(s.RelayedBytes))
	ch <- prometheus.MustNewConstMetric(descTunnelQueued, prometheus.GaugeValue, float64(s.QueuedBytes))
	ch <- prometheus.MustNewConstMetric(descTunnelDropped, prometheus.CounterValue, float64(s.DroppedPackets))
	ch <- prometheus.MustNewConstMetric(descTunnelLost, prometheus.CounterValue, float64(s.LostEnds))
}
