package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/router/connector"
)

// linksCollector reports the links that one caller may read.
type linksCollector struct {
	connector *connector.Connector
	hides     func(name string) bool // nil: none
}

var _ prometheus.Collector = (*linksCollector)(nil)

var (
	descLinkUp      = GaugeDesc("link_up", "1 if the link to another cluster is connected, and no rejected event blocks it. All links that the caller may not read count as one link without a name.", "link")
	descLinkPaused  = GaugeDesc("link_paused", "1 if the link is paused.", "link")
	descLinkBehind  = GaugeDesc("link_lag_positions", "Replication lag: number of events in the source cluster from the oldest uncopied event onwards, including events that the link does not select.", "link", "direction")
	descLinkOldest  = GaugeDesc("link_oldest_event_seconds", "Age of the oldest event that the link has yet to copy, or 0.", "link", "direction")
	descLinkEvents  = GaugeDesc("link_events_total", "Number of events that the link has copied.", "link", "direction")
	descLinkTraffic = GaugeDesc("link_bytes_total", "Compressed size of the events that the link has copied.", "link", "direction")
)

// Describe implements prometheus.Collector.
func (c *linksCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descLinkUp, descLinkPaused, descLinkBehind, descLinkOldest, descLinkEvents, descLinkTraffic} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *linksCollector) Collect(ch chan<- prometheus.Metric) {
	list, err := c.connector.Stats()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descLinkUp, err)
		return
	}
	var hidden []*edriv1.Link
	for _, l := range list {
		if c.hides != nil && c.hides(l.Name) {
			hidden = append(hidden, l)
			continue
		}
		put := func(d *prometheus.Desc, t prometheus.ValueType, v float64, direction ...string) {
			ch <- prometheus.MustNewConstMetric(d, t, v, append([]string{l.Name}, direction...)...) // names are ASCII
		}
		put(descLinkUp, prometheus.GaugeValue, oneIf(l.State == string(client.LinkConnected)))
		put(descLinkPaused, prometheus.GaugeValue, oneIf(l.State == string(client.LinkPaused)))
		for direction, f := range map[string]*edriv1.LinkFlow{"sent": l.Sent, "received": l.Received} {
			put(descLinkBehind, prometheus.GaugeValue, float64(f.Behind), direction)
			put(descLinkOldest, prometheus.GaugeValue, time.Duration(f.Lag).Seconds(), direction)
			put(descLinkEvents, prometheus.CounterValue, float64(f.Events), direction)
			put(descLinkTraffic, prometheus.CounterValue, float64(f.Bytes), direction)
		}
	}
	if len(hidden) > 0 {
		collectWorstLink(ch, hidden)
	}
}

// collectWorstLink reports the links that a caller may not read as one link without a name, so that the alerts still fire.
func collectWorstLink(ch chan<- prometheus.Metric, links []*edriv1.Link) {
	up, oldest := true, time.Duration(0)
	for _, l := range links {
		if l.State != string(client.LinkPaused) {
			up = up && l.State == string(client.LinkConnected)
			oldest = max(oldest, time.Duration(l.Sent.Lag), time.Duration(l.Received.Lag))
		}
	}
	ch <- prometheus.MustNewConstMetric(descLinkUp, prometheus.GaugeValue, oneIf(up), "")
	ch <- prometheus.MustNewConstMetric(descLinkPaused, prometheus.GaugeValue, 0, "")
	ch <- prometheus.MustNewConstMetric(descLinkOldest, prometheus.GaugeValue, oldest.Seconds(), "", "")
}
