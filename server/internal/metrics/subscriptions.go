package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/router"
)

// maxNamedSubscriptions bounds the series and the journal reads of one scrape.
const maxNamedSubscriptions = 500

// subscriptionsCollector reports the most urgent subscriptions that one caller may read.
type subscriptionsCollector struct {
	router *router.Router
	hides  func(name string) bool // nil: none
}

var _ prometheus.Collector = (*subscriptionsCollector)(nil)

var (
	descLag            = GaugeDesc("subscription_lag_positions", "Consumer lag: number of events in the cluster from the subscription's oldest unfinished event onwards, including events that the filter does not select.", "subscription")
	descOldestEvent    = GaugeDesc("subscription_oldest_event_seconds", "Consumer lag in time: the age of the subscription's oldest unfinished event, or 0.", "subscription")
	descOldestAttempts = GaugeDesc("subscription_oldest_event_attempts", "Number of failed attempts to handle the subscription's oldest unfinished event.", "subscription")
	descAttempts       = GaugeDesc("subscription_attempts_total", "Number of finished delivery attempts, by outcome: succeeded (ack, skip) or failed (nak, park, lost).", "subscription", "outcome")
	descItsDeadLetters = GaugeDesc("subscription_dead_letters_total", "Events of the subscription that became dead letters.", "subscription")
	descLastDead       = GaugeDesc("subscription_last_dead_letter_timestamp_seconds", "Time at which the subscription's last dead letter was made, or 0 if it has none.", "subscription")
	descItsMembers     = GaugeDesc("subscription_members", "Number of connected consumers (members) of the subscription.", "subscription")
	descIsPaused       = GaugeDesc("subscription_paused", "1 if the subscription is paused.", "subscription")
	descIsStuck        = GaugeDesc("subscription_stuck", "1 if the subscription has waiting events, but its consumers have finished no event for 5 minutes.", "subscription")
	descIsBlocked      = GaugeDesc("subscription_blocked", "1 if the subscription has reached its limit of pending events (max_pending).", "subscription")
)

// Describe implements prometheus.Collector.
func (c *subscriptionsCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descLag, descOldestEvent, descOldestAttempts, descAttempts,
		descItsDeadLetters, descLastDead, descItsMembers, descIsPaused, descIsStuck, descIsBlocked} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *subscriptionsCollector) Collect(ch chan<- prometheus.Metric) {
	lags, err := c.router.Lags(maxNamedSubscriptions, c.hides)
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descLag, err)
		return
	}
	put := func(d *prometheus.Desc, t prometheus.ValueType, v float64, labels ...string) {
		m, err := prometheus.NewConstMetric(d, t, v, labels...)
		if err != nil { // a user's name must never cause a panic
			m = prometheus.NewInvalidMetric(d, err)
		}
		ch <- m
	}
	for _, l := range lags {
		put(descLag, prometheus.GaugeValue, float64(l.Positions), l.Name)
		put(descOldestEvent, prometheus.GaugeValue, l.Age.Seconds(), l.Name)
		put(descOldestAttempts, prometheus.GaugeValue, float64(l.OldestAttempts), l.Name)
		put(descAttempts, prometheus.CounterValue, float64(l.Attempts.Succeeded), l.Name, "succeeded")
		put(descAttempts, prometheus.CounterValue, float64(l.Attempts.Failed), l.Name, "failed")
		put(descItsDeadLetters, prometheus.CounterValue, float64(l.Attempts.Dead), l.Name)
		put(descLastDead, prometheus.GaugeValue, time.Duration(l.LastDead).Seconds(), l.Name)
		put(descItsMembers, prometheus.GaugeValue, float64(l.Members), l.Name)
		put(descIsPaused, prometheus.GaugeValue, oneIf(l.Paused), l.Name)
		put(descIsStuck, prometheus.GaugeValue, oneIf(l.Stuck), l.Name)
		put(descIsBlocked, prometheus.GaugeValue, oneIf(l.Blocked), l.Name)
	}
}
