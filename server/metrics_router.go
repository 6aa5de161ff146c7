package server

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
	descDeliveries    = gaugeDesc("router_deliveries_total", "Deliveries that this node made as leader.")
	descRedeliveries  = gaugeDesc("router_redeliveries_total", "Deliveries after a failed attempt.")
	descSettlements   = gaugeDesc("router_settlements_total", "Finished attempts, by verb: ack, nak, park, skip, or lost (no answer).", "verb")
	descDeadLetters   = gaugeDesc("router_dead_letters_total", "Events that became dead letters.")
	descEnded         = gaugeDesc("router_ended_total", "Waiting events skipped because a purge or retention removed them.")
	descForgotten     = gaugeDesc("router_dead_letters_forgotten_total", "Dead letters deleted because a subscription had over 100,000 with expired events.")
	descSubscriptions = gaugeDesc("router_subscriptions", "Subscriptions, on the leader.")
	descRouterMembers = gaugeDesc("router_members", "Members of all subscriptions, on the leader.")
	descInFlight      = gaugeDesc("router_in_flight", "Deliveries that members hold, on the leader.")
	descPending       = gaugeDesc("router_pending", "Pending events, on the leader.")
	descBlocked       = gaugeDesc("router_blocked", "Subscriptions that have reached max_pending, on the leader.")
	descStuck         = gaugeDesc("router_stuck", "Subscriptions with waiting events and no progress for 5 minutes, on the leader.")
	descOldest        = gaugeDesc("router_oldest_pending_seconds", "Age of the oldest pending event, or 0, on the leader.")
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
