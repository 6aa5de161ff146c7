package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/router"
)

// routerCollector reads the figures of the router when it is asked.
type routerCollector struct {
	stats func() (router.Stats, error)
}

var _ prometheus.Collector = (*routerCollector)(nil)

var (
	descDeliveries    = GaugeDesc("router_deliveries_total", "Number of event deliveries that this node made while it was the leader.")
	descRedeliveries  = GaugeDesc("router_redeliveries_total", "Number of deliveries that were retries after a failed attempt.")
	descSettlements   = GaugeDesc("router_settlements_total", "Number of finished delivery attempts, by the consumer's response: ack, nak (retry), park (dead-letter), skip, or lost (no response).", "verb")
	descDeadLetters   = GaugeDesc("router_dead_letters_total", "Number of events that were moved to a dead-letter queue.")
	descEnded         = GaugeDesc("router_ended_total", "Number of waiting events that were skipped because a purge or retention deleted them.")
	descForgotten     = GaugeDesc("router_dead_letters_forgotten_total", "Number of dead letters dropped automatically. A subscription keeps at most 100,000 dead letters whose events retention has deleted.")
	descSubscriptions = GaugeDesc("router_subscriptions", "Number of subscriptions. Read this metric from the leader.")
	descRouterMembers = GaugeDesc("router_members", "Number of connected consumers (members) of all subscriptions. Read this metric from the leader.")
	descInFlight      = GaugeDesc("router_in_flight", "Number of deliveries that consumers are handling. Read this metric from the leader.")
	descPending       = GaugeDesc("router_pending", "Number of pending (unfinished) events of all subscriptions. Read this metric from the leader.")
	descBlocked       = GaugeDesc("router_blocked", "Number of subscriptions that have reached their limit of pending events. Read this metric from the leader.")
	descStuck         = GaugeDesc("router_stuck", "Number of subscriptions with waiting events and no progress for 5 minutes. Read this metric from the leader.")
	descOldest        = GaugeDesc("router_oldest_pending_seconds", "Age of the oldest pending event of any subscription, or 0. Read this metric from the leader.")
)

// Describe implements prometheus.Collector.
func (c *routerCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descDeliveries, descRedeliveries, descSettlements, descDeadLetters, descEnded, descForgotten,
		descSubscriptions, descRouterMembers, descInFlight, descPending, descBlocked, descStuck, descOldest} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *routerCollector) Collect(ch chan<- prometheus.Metric) {
	s, err := c.stats()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descOldest, err)
		return
	}
	put := func(d *prometheus.Desc, t prometheus.ValueType, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, t, v, labels...)
	}
	put(descDeliveries, prometheus.CounterValue, float64(s.Deliveries))
	put(descRedeliveries, prometheus.CounterValue, float64(s.Redeliveries))
	put(descDeadLetters, prometheus.CounterValue, float64(s.Dead))
	put(descEnded, prometheus.CounterValue, float64(s.Ended))
	put(descForgotten, prometheus.CounterValue, float64(s.Forgotten))
	for i, verb := range router.Verbs {
		put(descSettlements, prometheus.CounterValue, float64(s.Settled[i]), verb)
	}
	put(descSubscriptions, prometheus.GaugeValue, float64(s.Subscriptions))
	put(descRouterMembers, prometheus.GaugeValue, float64(s.Members))
	put(descInFlight, prometheus.GaugeValue, float64(s.InFlight))
	put(descPending, prometheus.GaugeValue, float64(s.Pending))
	put(descBlocked, prometheus.GaugeValue, float64(s.Blocked))
	put(descStuck, prometheus.GaugeValue, float64(s.Stuck))
	put(descOldest, prometheus.GaugeValue, s.Oldest.Seconds())
}
